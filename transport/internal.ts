/**
 * The parts of the transport that only other RaftKV packages need. These names may change in any
 * release.
 *
 * @module
 */

export type { IntroductionRounds } from "./introducer.ts";
export type { Introduction, IntroductionExchange, ProvenIntroduction } from "./introduction.ts";
export { SocketMesh } from "./mesh.ts";
