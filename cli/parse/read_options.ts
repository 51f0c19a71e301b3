/**
 * The flags of commands that read the store.
 *
 * @module
 */

import type { ReadOptions } from "@raftkv/client";
import type { Flag, FlagValues } from "../command.ts";
import { countIn } from "./units.ts";

/** Reads the store as it was at an earlier revision. */
export const AT_FLAG: Flag = {
  name: "at",
  value: "REV",
  summary: "read at this revision, if it is not compacted",
};

/** Reads from any node, even from one without a connection to the others. */
export const STALE_FLAG: Flag = {
  name: "stale",
  summary: "read from any node, which may have old data",
};

/** Returns the options that `--at` and `--stale` stand for. */
export function readOptionsOf(flags: FlagValues): ReadOptions {
  const revision = countIn(flags, AT_FLAG.name, { min: 1 });
  return {
    consistency: flags.has(STALE_FLAG.name) ? "stale" : "linearizable",
    ...revision === undefined ? {} : { revision },
  };
}
