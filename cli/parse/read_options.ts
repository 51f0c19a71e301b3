// The flags of commands that read the store.

import type { Client, ReadOptions } from "@raftkv/client";
import type { FlagValues } from "../command.ts";
import type { Flag } from "../flag.ts";
import { parseRevisionOrTimeFlag, revisionAtOrEmptyStore } from "./revision_or_time.ts";

/** Reads the store as it was at an earlier revision or time. */
export const AT_FLAG = {
  name: "at",
  value: "WHEN",
  summary: "read at a revision or time within the history, such as 1200, 10m, 09:30 or yesterday",
} as const satisfies Flag;

/** Reads from any node, even from one without a connection to the others. */
export const STALE_FLAG = {
  name: "stale",
  summary: "read from any node, which may have old data",
} as const satisfies Flag;

/** Returns the options that `--at` and `--stale` stand for. */
export async function resolveReadOptions(
  client: Client,
  flags: FlagValues<"stale", "at">,
): Promise<ReadOptions> {
  const when = parseRevisionOrTimeFlag(flags, AT_FLAG.name);
  const consistency = flags.has(STALE_FLAG.name) ? "stale" : "linearizable";
  if (when === undefined) return { consistency };
  return { consistency, revision: await revisionAtOrEmptyStore(client, when, { consistency }) };
}
