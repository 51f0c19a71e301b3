// What to do about each error, for the manual's reference. It is not in the table of failures, which
// every client bundle contains. The types ask for a line for each new code.

import type { KvErrorCode } from "@raftkv/client";
import type { FailureCode } from "@raftkv/core/api";

const CHECK_MEMBERS = "Check `raftkv member list`.";
const RETRY_SAFELY = "Retry a write only with its `Idempotency-Key`.";

/** The advice that follows the meaning of a code. It is empty where the meaning includes it. */
export const ADVICE: Readonly<Record<FailureCode, string>> = {
  already_member: "Choose another URL, or replace that member.",
  auth_full: "Delete unused roles, or revoke unused tokens.",
  body_too_large: "Split the request.",
  change_in_progress: "Retry after a pause.",
  compacted: "Read the current state, and watch from there.",
  configuration_changed: "Read the members again, and decide whether the change still applies.",
  duplicate_key: "Write each key once.",
  forbidden_origin: "Allow the origin with `--cors-origin`.",
  future_revision: "Ask for an earlier one.",
  headers_too_large: "Shorten them, or raise the setting.",
  idempotency_key_reused: "Use a new key for each write.",
  internal: "Find the error in the node's log, and report it.",
  invalid_argument: "Correct the one that the message names.",
  invalid_body: "Correct the field that the message names.",
  invalid_cursor: "Start the list again without a cursor.",
  invalid_json: "Check the quotes, which a shell may have removed.",
  invalid_key: "Shorten or encode it.",
  invalid_session: "Use a [session](http.md#idempotent-writes), and number its writes from 1.",
  key_not_found: "Treat it as absent; the client's `get` returns null.",
  leadership_lost: RETRY_SAFELY,
  lease_exists: "Leave the id out, so that the store chooses one.",
  lease_full: "Attach further keys to another lease.",
  lease_not_found: "Stop the work that depended on it, grant a new one, and write its keys again.",
  member_not_found: CHECK_MEMBERS,
  members_outdated: "Start, upgrade or remove the members that `raftkv status` shows as behind.",
  method_not_allowed: "Use one that the `Allow` header lists.",
  no_heir: "Bring another voter back before you transfer the leadership.",
  no_leader: "Try another node. If none has a leader, run `raftkv health`.",
  no_voter_left: "Add a voter first.",
  not_a_learner: CHECK_MEMBERS,
  not_a_voter: "Promote the member first, or choose another.",
  not_an_integer: "Store a number, not a string: `raftkv put KEY 1 --value-json`.",
  not_caught_up: "Wait, or give it more memory; `raftkv member list` says which.",
  not_taken_over: "Check that member with `raftkv status`, and retry.",
  nothing_to_change: "No action is needed.",
  out_of_range: "Change `delta`, `min` or `max`.",
  overloaded: "Retry after `Retry-After`, with fewer requests at a time.",
  permission_denied: "Give one of its roles the [permission](security.md#permissions).",
  precondition_failed: "Read it again before you retry.",
  quota_exceeded: "See [A full store](troubleshooting.md#a-full-store).",
  range_too_large: "Use smaller ranges; `raftkv del --prefix` deletes any number of keys.",
  request_timeout: "Retry, or raise `--request-ms-max` for a slow network.",
  earlier_write_missing: "Retry, and name only the writes that are still under way.",
  response_dropped: "Read to learn its effect, and do not send it again under a new key.",
  revision_not_reached: "Try another node.",
  role_not_found: "Check `raftkv role list`.",
  route_not_found: "Check the [path](#routes), and the node's release.",
  session_expired: "An earlier attempt may have succeeded: read before you write in a new session.",
  stopping: "",
  storage_full: "See [A full disk](troubleshooting.md#a-full-disk).",
  timeout: RETRY_SAFELY,
  tls_required: "",
  token_exists: "Choose another name, or revoke that token first.",
  token_not_found: "Check `raftkv token list`.",
  too_many_operations: "Split it.",
  too_stale: "Try another node, or allow older data.",
  unauthenticated: "[Send a token](security.md#send-a-token) that is neither expired nor revoked.",
  unsupported_encoding: "",
  value_too_large: "Split it across keys, or store it elsewhere.",
  voters_unreachable: "Start them, or remove the members that are gone first.",
};

/** The meaning and the advice of the codes that no node sends. */
export const CLIENT_ERRORS: Readonly<Record<Exclude<KvErrorCode, FailureCode>, string>> = {
  different_clusters: "The endpoints belong to more than one store. Correct the list, or see " +
    "[Two stores](troubleshooting.md#two-stores).",
  unrecognized:
    "No response of RaftKV has arrived: a proxy sent its own, or the connection broke " +
    "during a request that cannot be repeated. Check the endpoints, the proxy and the `outcome`.",
};
