/**
 * The parts of the core that only other RaftKV packages need. These names may change in any release.
 *
 * @module
 */

export { appliedVersionOf, LATEST_VERSION, peerVersionOf, VERSIONS } from "./versions.ts";
