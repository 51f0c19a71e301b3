/**
 * The parts of the core that only other RaftKV packages need. These names may change in any release.
 *
 * @module
 */

export { isIncomingVoter } from "./raft/configuration.ts";
export { areTwoStores } from "./raft/roster.ts";
export { appliedVersionOf, LATEST_VERSION, peerVersionOf, VERSIONS } from "./versions.ts";
export { writeCostOf } from "./kv/commands/command_traits.ts";
export { lacksMemory } from "./replica/learner_quota.ts";
export { quotasIn } from "./kv/commands/command_codec.ts";
export { quotaKeeping } from "./kv/memory/quota.ts";
export {
  fateOf,
  Footprint,
  type HistoryFate,
  isMuchShorter,
  isOverLimit,
  REVISIONS_SLACK,
} from "./kv/memory/history_room.ts";
export { usedBytesOf } from "./kv/memory/usage.ts";
