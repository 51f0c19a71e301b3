// Timing for slow links. A long message holds up all heartbeats and responses behind it: 1 MiB takes eight
// seconds at 1 Mbit/s. The transport tells both ends while its bytes arrive, and the timers that wait
// for the peer begin again. They thus measure silence, and not the length of a message.

import type { NodeId } from "../ids.ts";
import { restartLeaderSilenceTimers } from "./election_timer.ts";
import type { TimingState } from "./timing_state.ts";

/** Handles the arrival of a part of a message, at this node or at the peer. */
export function onMessagePartArrived(
  state: TimingState,
  peer: NodeId,
  direction: "inbound" | "outbound",
): void {
  const { role, leaderId, nowMs } = state;
  if (role.kind === "leader") role.progress.get(peer)?.onPartArrived(nowMs);
  // The follower stays free to vote for another node. The bytes may have waited in a buffer since
  // before the leader died.
  else if (peer === leaderId && direction === "inbound") restartLeaderSilenceTimers(state);
}
