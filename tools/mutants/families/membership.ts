// Bugs in changes of the membership.

import type { Exempt, Mutant } from "../mutant.ts";

const OWN_COMMIT =
  "  if (index > state.commitIndex || !hasCommittedInTerm(state)) {\n    return { kind";

/** All of them. */
export const MEMBERSHIP: readonly Mutant[] = [
  {
    row: "M1",
    bug: "a leader takes a change before it has committed an entry of its own",
    file: "core/raft/membership/membership_change.ts",
    anchor: OWN_COMMIT,
    replacement: "  if (index > state.commitIndex) {\n    return { kind",
    killer: {
      harness: "test",
      file: "core/raft/membership_change_test.ts",
      name: "refuses changes before it has committed an entry of its own term",
      why: "none of the first hundred seeds breaks a rule with it",
    },
  },
  {
    row: "M1",
    bug: "a leader takes a change while the one before is not committed",
    file: "core/raft/membership/membership_change.ts",
    anchor: OWN_COMMIT,
    replacement: "  if (!hasCommittedInTerm(state)) {\n    return { kind",
    killer: { harness: "sim", seeds: 100, rules: ["I16"] },
  },
  {
    row: "M2",
    bug: "a configuration is in force only once it is applied",
    file: "core/raft/state.ts",
    anchor: "      return configurations.latest.configuration;",
    replacement: "      return configurations.at(this.applyingIndex);",
    killer: { harness: "sim", seeds: 20, rules: ["I16"] },
  },
  {
    row: "M3",
    bug: "a joint configuration stays when its leader is lost",
    file: "core/raft/membership/membership_change.ts",
    anchor: "  if (isJoint(configuration)) {",
    replacement: `  if (isJoint(configuration) && state.log.termAt(index) !== state.term) return;
  if (isJoint(configuration)) {`,
    killer: { harness: "sim", seeds: 100, rules: ["I38"] },
  },
  {
    row: "M3",
    bug: "a joint configuration is never left",
    file: "core/raft/membership/membership_change.ts",
    anchor:
      "  if (isJoint(configuration)) {\n    appendConfiguration(state, role, { configuration: leaveJoint(configuration) });\n    return;\n  }",
    replacement: "  if (isJoint(configuration)) return;",
    killer: { harness: "sim", seeds: 100, rules: ["I38"] },
  },
  {
    row: "M5",
    bug: "after a restart a node goes by the members of its snapshot alone",
    file: "core/raft/state.ts",
    anchor: "recoveredConfigurations(recovered, start)",
    replacement: "recoveredConfigurations(recovered, Infinity)",
    killer: { harness: "sim", seeds: 60, rules: ["I5", "I9", "I16", "I38"] },
  },
  {
    row: "M7",
    bug: "a learner that never answered begins to vote",
    file: "core/raft/membership/membership_change.ts",
    anchor: "  return isRecentlyActive(state, progress) &&",
    replacement: "  return true || isRecentlyActive(state, progress) &&",
    also: [{
      file: "core/raft/membership/membership_change.ts",
      anchor:
        '  if (progress === undefined || progress.state.kind !== "replicate") return false;\n',
      replacement: "  if (progress === undefined) return false;\n",
    }],
    killer: { harness: "sim", seeds: 50, rules: ["I16"] },
  },
  {
    row: "M9",
    bug: "a removed node that lost its memory comes back under its old name",
    file: "transport/mesh.ts",
    anchor: '    if (!link.accepts(incarnation)) return "other_incarnation";\n',
    replacement: "",
    killer: { harness: "sim", seeds: 100, rules: ["I36"] },
  },
  {
    row: "M11",
    bug: "a received snapshot does not bring its configuration",
    file: "core/raft/snapshot/snapshot_transfer.ts",
    anchor: "    configurationOfSnapshot(meta),",
    replacement: "    { index: meta.last.index, configuration: state.configuration },",
    killer: { harness: "sim", seeds: 60, rules: ["I16", "I18"] },
  },
  {
    row: "M11",
    bug: "a snapshot carries a configuration that is later than its last entry",
    file: "core/replica/replica.ts",
    anchor: "    const configuration = this.#node.configurationAt(last.index);",
    replacement: "    const { configuration } = this.#node;",
    killer: {
      harness: "sim",
      seeds: 100,
      rules: ["I16", "I18", "configurations follow each other in the log"],
    },
  },
  {
    row: "M12",
    bug: "a leader that removed itself leads on",
    file: "core/raft/membership/membership_change.ts",
    anchor: '    stepDownToSuccessor(state, role, "not_a_voter");\n    return;\n',
    replacement: "    return;\n",
    killer: { harness: "sim", seeds: 50, rules: ["I17"] },
  },
  {
    row: "E12",
    bug: "a node that was removed starts elections",
    file: "core/raft/election.ts",
    anchor:
      "  return state.configurations.mayVote(state.id, state.commitIndex) && state.installing",
    replacement: "  return state.installing",
    killer: { harness: "sim", seeds: 50, rules: ["I17"] },
  },
  {
    row: "own 1",
    bug: "a hand-over goes to a voter that has not answered for long",
    file: "core/raft/timing/successor.ts",
    anchor: ".filter((progress) => isRecentlyActive(state, progress))",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/leadership_transfer_test.ts",
      name: "to no node that has not answered",
    },
  },
  {
    row: "own 2",
    bug: "a hand-over goes to a learner",
    file: "core/raft/timing/successor.ts",
    anchor: ".filter((progress) => isVoter(state.configuration, progress.id))",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/leadership_transfer_test.ts",
      name: "to no learner",
    },
  },
  {
    row: "own 3",
    bug: "the leader writes a configuration in the middle of a hand-over",
    file: "core/raft/membership/membership_change.ts",
    anchor: "  if (role.transfer !== null) return;\n  const withIds",
    replacement: "  const withIds",
    killer: {
      harness: "test",
      file: "core/raft/leadership_transfer_test.ts",
      name: "appends no entry of its own",
    },
  },
  {
    row: "own 4",
    bug: "a leader that removed itself hands over to a learner",
    file: "core/raft/timing/successor.ts",
    anchor: ".filter(({ id }) => state.configuration.voters.includes(id))\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/membership_change_test.ts",
      name: "a leader that removes itself never transfers leadership",
    },
  },
  {
    row: "own 5",
    bug: "a leader that removed itself hands over to the voter that is furthest behind",
    file: "core/raft/timing/successor.ts",
    anchor: "b.matchIndex - a.matchIndex ||",
    replacement: "a.matchIndex - b.matchIndex ||",
    killer: {
      harness: "test",
      file: "core/raft/membership_change_test.ts",
      name: "a leader that removes itself transfers leadership to the voter",
    },
  },
  {
    row: "own 270",
    bug: "a member displaces another from a URL that does not lead to itself",
    file: "server/membership/advertised_url.ts",
    anchor: "!this.#hasExchanged && await isOwn(url)",
    replacement: "!this.#hasExchanged",
    killer: {
      harness: "test",
      file: "server/membership/advertised_url_test.ts",
      name: "AdvertisedUrlUpdater takes over another member's URL only",
    },
  },
  {
    row: "own 271",
    bug: "a node that heals at another member's URL replaces that member",
    file: "core/replica/members/healing.ts",
    anchor: "return movesToSwapUrls(members, [namesake.url, holder.url]);",
    replacement: "return [];",
    killer: {
      harness: "test",
      file: "core/replica/healing_test.ts",
      name: "at another member's URL",
    },
  },
];

/** Rows without a mutant. */
export const MEMBERSHIP_EXCUSED: readonly Exempt[] = [];
