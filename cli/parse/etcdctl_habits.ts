// The commands and flags of etcdctl 3.5 that raftkv lacks, each with a translation or with advice.
// One is translated only if the raftkv form changes nothing that etcdctl would leave alone.

/**
 * A rule for one etcdctl command or flag. `typed` is the pattern to match: commands separated by
 * `|`, and at most one flag. A flag alone matches in every command, and the value `*` matches any
 * value. `means` is the raftkv command or flag to use instead, or empty to drop the flag. `answer`
 * is the advice to print if there is no translation.
 */
export type EtcdctlTranslationRule =
  | { readonly typed: string; readonly means: string }
  | { readonly typed: string; readonly answer: string };

const TOKENS_REPLACE_USERS_ADVICE = "tokens take the place of users and passwords";
const SUPPLY_TOKEN_ADVICE = `${TOKENS_REPLACE_USERS_ADVICE}; set RAFTKV_TOKEN, or use --token-file`;
const RECREATE_TOKEN_ADVICE =
  `${TOKENS_REPLACE_USERS_ADVICE}; run raftkv token revoke NAME, then raftkv token create NAME --role ROLE`;
const ROLE_PERMISSIONS_ADVICE =
  "raftkv role put NAME --read PREFIX --write PREFIX replaces all permissions " +
  "of a role; raftkv role list shows them";
const ENDPOINTS_ADVICE = "name the nodes with --endpoints or RAFTKV_ENDPOINTS";
const SORT_ORDER_ADVICE =
  "raftkv list sorts by ascending keys; sort the lines of raftkv list --json with jq";

/** The advice for a user who tries to delete a range of keys, as etcdctl can. */
export const RANGE_DELETION_ADVICE =
  "raftkv del --prefix PREFIX deletes many keys; for any other range, point " +
  "etcdctl at these nodes";

/**
 * The rules for etcdctl's commands and flags. They are applied in this order, each to the result of
 * the earlier ones.
 */
export const ETCDCTL_TRANSLATION_RULES: readonly EtcdctlTranslationRule[] = [
  { typed: "alarm list", means: "health" },
  {
    typed: "alarm",
    answer: "alarms clear automatically once their cause is fixed; raftkv health shows the remedy",
  },
  { typed: "check", answer: "raftkv health checks a cluster, and puts no load on it" },
  { typed: "compaction", means: "compact" },
  { typed: "compact --physical", means: "" },
  { typed: "completion powershell", answer: "raftkv completion has bash, zsh and fish" },
  {
    typed: "completion --no-descriptions",
    answer: "leave it out; the completion scripts have no variants",
  },
  {
    typed: "defrag",
    answer: "the store needs no defragmentation; raftkv compact WHEN frees the history",
  },
  {
    typed: "make-mirror",
    answer: "copy keys with raftkv export PREFIX | raftkv import - --node URL",
  },

  { typed: "endpoint health", means: "health" },
  { typed: "endpoint status", means: "status" },
  {
    typed: "endpoint",
    answer: "use raftkv status or raftkv health; nodes compare their hashes themselves",
  },
  { typed: "status --cluster", means: "" },
  { typed: "health --cluster", answer: "raftkv health --strict fails if any member has a problem" },

  { typed: "get --prefix", means: "list" },
  { typed: "list --count-only", means: "count" },
  { typed: "list|count|export|watch --prefix", means: "" },
  { typed: "get --print-value-only", means: "--raw" },
  { typed: "list --print-value-only", answer: "use raftkv list PREFIX --json | jq -r .value" },
  {
    typed: "get|list --from-key",
    answer: "raftkv list PREFIX reads a prefix, and raftkv list all keys",
  },
  { typed: "get --keys-only", answer: "use raftkv list PREFIX --keys-only" },
  { typed: "get --count-only", answer: "use raftkv count PREFIX" },
  { typed: "count --keys-only", means: "" },
  { typed: "list --limit=0", means: "" },
  { typed: "get|count --limit=*", means: "" },
  { typed: "get|list|count --order=ascend", means: "" },
  { typed: "get|list|count --order=*", answer: SORT_ORDER_ADVICE },
  { typed: "get|list|count --sort-by=key", means: "" },
  { typed: "get|list|count --sort-by=*", answer: SORT_ORDER_ADVICE },
  { typed: "get|list|count|export|history --consistency=l", means: "" },
  { typed: "get|list|count|export|history --consistency=s", means: "--stale" },
  { typed: "get|list|count|export|history --consistency=*", answer: "--stale reads from any node" },
  { typed: "get|list|count|export|history|watch --rev=0", means: "" },
  { typed: "get|list|count|export|history --rev=*", means: "--at=*" },

  { typed: "put|del --prev-kv", answer: "raftkv history KEY shows the earlier values" },
  {
    typed: "put --ignore-lease",
    answer: "name the lease with --lease ID; raftkv get KEY --json shows it",
  },
  { typed: "put --ignore-value", answer: "give the value again: raftkv put KEY VALUE --lease ID" },
  { typed: "del --from-key", answer: RANGE_DELETION_ADVICE },
  { typed: "del --range", answer: RANGE_DELETION_ADVICE },
  { typed: "txn --interactive", answer: "raftkv txn FILE takes a transaction as JSON" },

  { typed: "watch --rev=*", means: "--from=*" },
  { typed: "watch --prev-kv", means: "--prev" },
  { typed: "watch --progress-notify", answer: "leave it out; raftkv watch prints only changes" },
  { typed: "watch --interactive", answer: "run one raftkv watch PREFIX for each prefix" },
  {
    typed: "watch --cert=*",
    answer: "use --client-cert and --client-key; here --key is the key to watch",
  },

  { typed: "lease timetolive", means: "lease show" },
  { typed: "lease show --keys", means: "" },
  {
    typed: "elect --listen",
    answer:
      "raftkv elect NAME shows the leader, and raftkv watch raftkv/elections/NAME/ the candidates",
  },

  {
    typed: "member add --peer-urls=*",
    answer: "use raftkv member add URL; the cluster chooses the name",
  },
  { typed: "member update", answer: "use raftkv member move ID URL" },

  { typed: "role delete", means: "role del" },
  { typed: "role get", answer: "raftkv role list shows each role with its permissions" },
  // Unlike these, `role put` would take away the permissions that the role has.
  {
    typed: "role add|role grant-permission|role revoke-permission",
    answer: ROLE_PERMISSIONS_ADVICE,
  },
  { typed: "user list", means: "token list" },
  {
    typed: "user add",
    answer: `${TOKENS_REPLACE_USERS_ADVICE}; use raftkv token create NAME --role ROLE`,
  },
  { typed: "user delete", answer: `${TOKENS_REPLACE_USERS_ADVICE}; use raftkv token revoke NAME` },
  { typed: "user passwd|user grant-role|user revoke-role", answer: RECREATE_TOKEN_ADVICE },
  {
    typed: "user",
    answer: `${TOKENS_REPLACE_USERS_ADVICE}; raftkv token list shows them with their roles`,
  },

  { typed: "snapshot status", means: "snapshot inspect" },
  { typed: "snapshot restore --data-dir=*", means: "--data=*" },
  { typed: "snapshot restore --name=*", means: "--id=*" },
  { typed: "snapshot restore --initial-cluster=*", means: "--cluster=*" },
  { typed: "snapshot restore --initial-cluster-token=*", means: "--cluster-name=*" },
  {
    typed: "snapshot restore --initial-advertise-peer-urls=*",
    answer: "leave it out; a node has one URL for peers and clients, the one in --cluster",
  },
  { typed: "snapshot restore --initial-memory-map-size=*", means: "" },
  {
    typed: "snapshot restore --mark-compacted",
    answer: "leave it out; --bump-revision needs no other flag",
  },
  {
    typed: "snapshot restore --skip-hash-check",
    answer: "leave it out; a backup is always checked",
  },
  { typed: "snapshot restore --wal-dir=*", answer: "the log is in the directory of --data" },

  { typed: "--write-out=json", means: "--json" },
  { typed: "--write-out=simple", means: "" },
  { typed: "--write-out=table", means: "" },
  { typed: "--write-out=*", answer: "the output is text, or JSON with --json" },
  {
    typed: "--hex",
    answer: "a terminal shows bytes in hex; in a pipe, use raftkv get KEY --raw | hexdump -C",
  },
  {
    typed: "--debug",
    answer: "start the nodes with --log-level debug for a line about each request",
  },
  { typed: "--command-timeout=*", means: "--timeout=*" },
  { typed: "--dial-timeout=*", means: "" },
  { typed: "--keepalive-time=*", means: "" },
  { typed: "--keepalive-timeout=*", means: "" },
  { typed: "--cert=*", means: "--client-cert=*" },
  { typed: "--key=*", means: "--client-key=*" },
  { typed: "--user=*", answer: SUPPLY_TOKEN_ADVICE },
  { typed: "--password=*", answer: SUPPLY_TOKEN_ADVICE },
  { typed: "--insecure-transport=false", answer: "for TLS, write https:// in --endpoints" },
  { typed: "--insecure-transport", means: "" },
  {
    typed: "--insecure-skip-tls-verify",
    answer: "certificates are always checked; name their CA with --cacert",
  },
  { typed: "--insecure-discovery", answer: ENDPOINTS_ADVICE },
  { typed: "--discovery-srv=*", answer: ENDPOINTS_ADVICE },
  { typed: "--discovery-srv-name=*", answer: ENDPOINTS_ADVICE },
];

/** The flags that etcdctl also takes as one letter. */
export const ETCDCTL_LONG_FLAG_BY_SHORT: ReadonlyMap<string, string> = new Map([
  ["-d", "--discovery-srv"],
  ["-i", "--interactive"],
  ["-l", "--listen"],
  ["-w", "--write-out"],
]);
