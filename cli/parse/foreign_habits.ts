// Advice for the commands and options of `consul` and `redis-cli`. It is only printed, so it
// changes the meaning of no line.

const PUT_WITH_TTL_ADVICE = "use raftkv put KEY VALUE --ttl 30s";
const ENDPOINTS_ADVICE = "use --endpoints URL";
const PUT_IF_ABSENT_ADVICE = "use raftkv put KEY VALUE --if-revision 0";

type AdviceTable = readonly (readonly [words: readonly string[], advice: string])[];

const FOREIGN_COMMAND_ADVICE: AdviceTable = [
  [["kv"], "leave out kv, as in raftkv get KEY, raftkv put KEY VALUE and raftkv del KEY"],
  [["agent"], "raftkv serve runs one node, and raftkv cluster three"],
  [["operator"], "use raftkv status or raftkv member list"],
  [["setex", "psetex", "expire", "pexpire"], PUT_WITH_TTL_ADVICE],
  [["setnx"], PUT_IF_ABSENT_ADVICE],
  [["ttl", "pttl"], "raftkv get KEY --json names the lease, and raftkv lease show ID its time"],
  [["persist"], "raftkv put KEY VALUE without --ttl keeps the key"],
  [["exists"], "raftkv get KEY exits with 4 if there is no such key"],
  [["mget", "hgetall"], "raftkv list PREFIX reads several keys"],
  [["mset"], "raftkv import FILE and raftkv txn FILE write several keys"],
  [["incrby", "decr", "decrby"], "use raftkv increment KEY --by N, where N may be negative"],
  [["dbsize"], "use raftkv count"],
  [["flushdb", "flushall"], "raftkv del --prefix PREFIX deletes many keys"],
  [["subscribe", "psubscribe", "monitor"], "use raftkv watch PREFIX"],
];

/**
 * Advice for options of other tools. Each pattern is a raftkv command, followed by a Consul flag or
 * a Redis argument.
 */
const FOREIGN_OPTION_ADVICE: AdviceTable = [
  [["get recurse"], "use raftkv list PREFIX"],
  [["list recurse"], "leave it out, since raftkv list reads all levels"],
  [["del recurse"], "use raftkv del --prefix PREFIX"],
  [["get keys"], "use raftkv list PREFIX --keys-only"],
  [["get detailed"], "use raftkv get KEY --json"],
  [["put cas", "put modify-index"], "use raftkv put KEY VALUE --if-revision REV"],
  [["put ex", "put px"], PUT_WITH_TTL_ADVICE],
  [["put nx"], PUT_IF_ABSENT_ADVICE],
];

/**
 * Returns advice on what to use instead of a `consul` or `redis-cli` command; undefined if there is
 * none.
 */
export function adviceOnForeignCommand(name: string): string | undefined {
  return lookUpAdvice(FOREIGN_COMMAND_ADVICE, name);
}

/**
 * Returns advice on what to use instead of a `consul` flag or a `redis-cli` argument that was given
 * to a raftkv command; undefined if there is none.
 */
export function adviceOnForeignOption(command: string, option: string): string | undefined {
  const name = option.replace(/^--?/, "");
  return name === "http-addr"
    ? ENDPOINTS_ADVICE
    : lookUpAdvice(FOREIGN_OPTION_ADVICE, `${command} ${name}`);
}

/** Returns a warning for `-http-addr=HOST`, which the parser accepts as a form of `-h`; else null. */
export function ignoredHttpAddrFlagWarning(args: readonly string[]): string | null {
  const found = args.find((arg) => arg === "--" || arg.startsWith("-http-addr="));
  return found === undefined || found === "--"
    ? null
    : `-http-addr is ignored; ${ENDPOINTS_ADVICE}`;
}

function lookUpAdvice(table: AdviceTable, word: string): string | undefined {
  return table.find(([words]) => words.includes(word.toLowerCase()))?.[1];
}
