// Bugs in the rise: the entry with which a leader raises an older state to a running version.

import { type Mutant, nodeSeeds } from "../mutant.ts";

const OLD_DIRECTORIES = { only: ["old-directories"], stormMsMax: 500 };

const NO_HOLD = {
  file: "core/replica/requests/proposals.ts",
  anchor: 'if (isOutdated && origin.kind !== "own") return "hold";',
  replacement: "",
};

/** All of them. */
export const RISE: readonly Mutant[] = [
  {
    row: "own 500",
    bug: "the leader of old directories appends a client's command before the rise",
    ...NO_HOLD,
    // A whole node always has a quota, for which a new leader holds commands until its first
    // commit. By then it has nearly always appended the rise.
    also: [{
      file: "core/replica/requests/memory_quota_gate.ts",
      anchor: 'if (this.#appliedIndex < this.#inheritedIndex) return "wait";',
      replacement: "",
    }],
    killer: nodeSeeds(["I53"], OLD_DIRECTORIES),
  },
  {
    row: "own 501",
    bug: "the leader of a new cluster appends a client's command before the rise",
    ...NO_HOLD,
    killer: { harness: "sim", seeds: 100, stormMsMax: 5_000, rules: ["I53"] },
  },
  {
    row: "own 502",
    bug: "loading a snapshot raises its version, so the entries after it change their meaning",
    file: "core/kv/state_machine.ts",
    anchor: "this.#state = state;",
    replacement: "this.#state = { ...state, version: STATE_VERSIONS.latest };",
    killer: nodeSeeds(["I53"], OLD_DIRECTORIES),
  },
  {
    row: "own 503",
    bug: "the rise drops the roles and tokens of an older state",
    file: "core/kv/apply/store_commands.ts",
    anchor: "state.version = Math.max(state.version, version);",
    replacement: "if (version === 11 && state.version < 11) " +
      "Object.assign(state, { auth: new state.auth.constructor() }); " +
      "state.version = Math.max(state.version, version);",
    killer: nodeSeeds(["I95"], OLD_DIRECTORIES),
  },
];
