// Bugs of deadlines, wrong clocks and upgrades.

import { type Mutant, nodeSeeds } from "../mutant.ts";

/** All of them. */
export const TIME: readonly Mutant[] = [
  {
    row: "own 69",
    bug: "deadlines pass by the leader's clock alone",
    file: "core/replica/members/member_clocks.ts",
    anchor: "quorumValue(configuration, timeOf);",
    // A node's own report is the first.
    replacement:
      "timeOf([...reports.keys()][0]!);\n    if (timeMs > 0) return { timeMs, revision: [...reports.values()][0]!.revision };",
    killer: { harness: "sim", seeds: 600, plan: ["wrong_clock", "3 nodes"], rules: ["I52"] },
  },
  {
    row: "own 70",
    bug: "the reading of a clock that was corrected since deletes later keys",
    file: "core/replica/replica.ts",
    anchor: "quorumTime: quorumTimeOf(",
    replacement: `quorumTime: ((...args) => {
      const time = quorumTimeOf(...args);
      return time && { ...time, revision: this.#machine.revision };
    })(`,
    killer: {
      harness: "sim",
      from: 3_000,
      seeds: 3_000,
      plan: ["wrong_clock", "1 node"],
      rules: ["I52"],
    },
  },
  {
    row: "own 71",
    bug: "a node reports the clock that it read at its start",
    file: "core/replica/members/member_reports.ts",
    anchor: "Math.floor(systemMsOf(now))",
    replacement: "now.wallMs",
    killer: { harness: "sim", seeds: 3_000, plan: ["wrong_clock", "1 node"], rules: ["I52"] },
  },
  {
    row: "own 72",
    bug: "the keys of one write expire one by one",
    file: "core/kv/apply/lease_commands.ts",
    anchor: "deleteLeasesAndTheirKeys(state, passed)",
    replacement: "deleteLeasesAndTheirKeys(state, passed.slice(0, 1))",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I52", "I28"] },
  },
  {
    row: "own 73",
    bug: "the leader proposes nothing when a deadline has passed",
    file: "core/kv/apply/maintenance.ts",
    anchor: "leases.firstPassed(quorumTime).length > 0",
    replacement: "false",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I52"] },
  },
  {
    row: "own 74",
    bug: "the date of tokens stays ahead after the clocks are corrected",
    file: "core/kv/leases/clock.ts",
    anchor: "Math.abs((this.#dateAt(this.at(now)) ?? Infinity) - timeMs)",
    replacement: "timeMs - (this.#dateAt(this.at(now)) ?? 0)",
    killer: { harness: "sim", seeds: 3_000, plan: ["wrong_clock", "1 node"], rules: ["I52"] },
  },
  {
    row: "own 75",
    bug: "leases count by the system clock",
    file: "core/raft/leader.ts",
    anchor: "wallMs: timeMs",
    replacement: "systemMs: timeMs",
    killer: { harness: "sim", seeds: 2_000, plan: ["wrong_clock", "1 node"], rules: ["I28"] },
  },
  {
    row: "own 76",
    bug: "an entry of the old version gets a deadline",
    file: "core/kv/apply/atomic_write.ts",
    anchor: "version >= STATE_VERSIONS.deadlines",
    replacement: "true",
    killer: nodeSeeds(["I53"], { only: ["old-directories"], stormMsMax: 500 }),
  },
  {
    row: "own 77",
    bug: "a version begins while a member has not reported",
    file: "core/replica/members/member_versions.ts",
    anchor: "?.stateVersion ?? 0",
    replacement: "?.stateVersion ?? Infinity",
    killer: {
      harness: "test",
      file: "core/replica/version_rise_test.ts",
      name: "and that to a later version for all",
    },
  },
  {
    row: "own 310",
    bug: "a node dates tokens by its own clock, against those of a majority",
    file: "server/node/store_service.ts",
    anchor: "ownDateUnlessOutvotedMs(replica, host.clock)",
    replacement: "host.clock.dateMs()",
    killer: {
      harness: "test",
      file: "process/clocks_test.ts",
      name: "a leader whose clock runs two hours ahead expires no key early",
    },
  },
];
