// Suggests a known command for a mistyped one.

import { closestString } from "@raftkv/core/closest-string";

/** Words that different tools use for the same command. */
const SYNONYM_GROUPS: readonly (readonly string[])[] = [
  ["list", "ls", "keys", "scan"],
  ["del", "delete", "remove", "rm", "revoke"],
  ["snapshot", "save", "backup", "restore"],
  ["put", "set", "add", "create", "new", "grant", "save"],
  ["status", "endpoint", "info", "leader"],
  ["show", "get", "info", "status", "inspect", "verify", "check", "timetolive"],
  ["increment", "incr"],
  ["rollback", "undo", "revert"],
  ["token", "user"],
  ["health", "ping", "alarm"],
  ["compact", "compaction"],
  ["cluster", "start"],
  ["keep-alive", "renew"],
  ["enable", "on"],
  ["disable", "off"],
];

/** Returns the known command that `word` is a synonym or a misspelling of. */
export function closestCommand(word: string, known: readonly string[]): string | undefined {
  const synonyms = SYNONYM_GROUPS.filter((words) => words.includes(word)).flat();
  return synonyms.find((each) => known.includes(each)) ?? closestString(word, known);
}
