// Bugs of the comparison of contents. Random seeds of whole nodes must find them.

import { type Mutant, nodeSeeds } from "../mutant.ts";

const CHECKER = "core/replica/checks/content_checker.ts";
const FOCUS = { only: ["flipped-bit"], plan: ["3 nodes"], stormMsMax: 1_000 };

/** All of them. */
export const CONTENTS: readonly Mutant[] = [
  {
    row: "own 280",
    bug: "stored values are never hashed",
    file: "core/kv/content_hash.ts",
    anchor: "hash.addBytes(record.bytes);\n      return record.sizeBytes;",
    replacement: "hash.addInteger(record.modRevision);\n      return record.sizeBytes;",
    killer: nodeSeeds(["I74"], FOCUS),
  },
  {
    row: "own 281",
    bug: "a node stops for other contents that have no majority",
    file: CHECKER,
    anchor: "others.flat().includes(id) && this.#isMajority(largest)",
    replacement: "others.flat().includes(id)",
    killer: nodeSeeds(["I74", "I61"], FOCUS),
  },
  {
    row: "own 282",
    bug: "an outvoted node is not fenced",
    file: "core/identity/stop_decision.ts",
    anchor: "error instanceof ContentsOutvotedError",
    replacement: "false",
    killer: nodeSeeds(["I74"], FOCUS),
  },
  {
    row: "own 283",
    bug: "a majority counts as an agreement, so that the backups from before a difference go",
    file: CHECKER,
    anchor: "largest.length === configuration.members.length",
    replacement: "this.#isMajority(largest)",
    killer: nodeSeeds(["I74"], { ...FOCUS, plan: [...FOCUS.plan, "scheduled backups"] }),
  },
  {
    row: "own 284",
    bug: "a member hashes its contents before it has reached the index of the round",
    file: CHECKER,
    anchor: "round?.id.index !== index",
    replacement: "round === null",
    killer: nodeSeeds(["I75"], { only: ["slow-network", "slow-disk"], plan: FOCUS.plan }),
  },
];
