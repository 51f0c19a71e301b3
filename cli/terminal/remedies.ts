// The advice that the command line adds to the refusals of nodes.

import type { KvErrorCode } from "@raftkv/client";

/** The advice that is appended to an error from a node, by error code. */
export const REMEDIES_BY_ERROR_CODE: Readonly<Partial<Record<KvErrorCode, string>>> = {
  already_member: "raftkv member list shows the members",
  auth_full: "delete roles or revoke tokens that are not in use",
  body_too_large: "split it into several requests",
  compacted: "choose a later revision or time; raftkv rollback --from reads a backup",
  configuration_changed: "raftkv member list --json shows the current index",
  duplicate_key: "write each key once",
  future_revision: "choose an earlier revision, or a time with its unit such as 10m",
  invalid_key: "use a key of 1 to 2,048 bytes",
  lease_exists: "choose another id; raftkv lease list shows the ids in use",
  lease_full: "attach further keys to another lease",
  lease_not_found: "raftkv lease list shows the leases, and raftkv lease grant makes one",
  member_not_found: "raftkv member list shows the members",
  no_voter_left: "add a member first",
  not_a_learner: "raftkv member list shows the roles",
  not_a_voter: "raftkv member list shows the roles",
  not_an_integer: "put stores a string; store a number with raftkv put KEY 1 --value-json",
  nothing_to_change: "raftkv member list shows the members",
  out_of_range: "raftkv get shows the counter; change --by, --min or --max",
  permission_denied: "raftkv auth status shows the roles of your token",
  precondition_failed: "raftkv get --json shows the key and its modRevision",
  range_too_large: "use smaller ranges; raftkv del --prefix deletes any number of keys",
  role_not_found: "raftkv role list shows the roles",
  token_exists: "choose another name, or run raftkv token revoke first",
  token_not_found: "raftkv token list shows the tokens",
  too_many_operations: "split it into several transactions",
  value_too_large: "split the value across keys, or store it elsewhere",
};
