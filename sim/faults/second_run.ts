// I36: If two processes run as the same member, the one that started later exits. The `run_twice`
// fault calls this check. It plays an operator who starts a copy of a member's data directory.
//
// The check opens three production transports (`Mesh`) on virtual sockets: the member, its copy,
// and a peer to which both connect. They only borrow the identities of simulated nodes, so the
// cluster itself is not affected.
//
// A violation:
// 1. A member is connected to a peer.
// 2. A copy of the member starts, and connects to the same peer.
// 3. After `DUPLICATE_EXIT_MS_MAX`, the copy still runs, the original has exited, or the peer has
//    no link to the member.

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { type Mesh, openMeshOver } from "@raftkv/transport/links";
import type { FaultPhase } from "./fault.ts";
import { CLUSTER_ID } from "./impostor.ts";
import { dialMesh, scheduleCancellable, type VirtualSocketTiming } from "./virtual_socket.ts";

/** The ids by which peers recognize a node. */
interface NodeIdentity {
  readonly id: NodeId;
  /** The id of the node's data directory. */
  readonly incarnation: string;
}

/**
 * The time within which the second process of a member must exit. It allows for a few attempts to
 * connect.
 */
const DUPLICATE_EXIT_MS_MAX = 10_000;

/** The longest delay of a frame on the simulated connections. */
const FRAME_DELAY_MS_MAX = 50;

/**
 * Connects a member to a peer, starts a copy of the member later, and checks that the copy exits.
 * The member's id must be smaller than the peer's, so that the member dials.
 */
export function checkDuplicateProcessExits(
  phase: FaultPhase,
  { member, peer }: { readonly member: NodeIdentity; readonly peer: NodeIdentity },
): void {
  const { marks, random, world: { queue } } = phase;
  const link: VirtualSocketTiming = { queue, frameMs: () => random() * FRAME_DELAY_MS_MAX };
  const host = startTransportOnlyProcess(peer, { link, random });
  const start = () => startTransportOnlyProcess(member, { link, random, host: host.mesh });
  host.mesh.setPeers([{ id: member.id, url: urlOf(member) }]);
  const peers = [{ id: peer.id, url: urlOf(peer) }];
  const original = start();
  original.mesh.setPeers(peers);
  queue.after(1_000 + random() * 10_000, () => {
    const copy = start();
    copy.mesh.setPeers(peers);
    queue.owesTurn = true;
    queue.after(DUPLICATE_EXIT_MS_MAX, () => {
      invariant(
        copy.hasEnded && !original.hasEnded && host.mesh.isUp(member.id),
        "I36 identities: of two processes that are one member the later one ends",
        () => ({
          member: member.id,
          peer: peer.id,
          ended: { original: original.hasEnded, copy: copy.hasEnded },
        }),
      );
      marks.hit("the copy of a member that ran beside it ended");
      for (const { mesh } of [host, original]) void mesh.close();
      queue.owesTurn = true;
    });
  });
  queue.owesTurn = true;
}

/** A process, of which only the transport is simulated. */
interface TransportOnlyProcess {
  readonly mesh: Mesh;
  /** Whether the process has exited because it learned of an older process of the same member. */
  readonly hasEnded: boolean;
}

function startTransportOnlyProcess(
  { id, incarnation }: NodeIdentity,
  { host, link, random }: {
    readonly link: VirtualSocketTiming;
    readonly random: () => number;
    /** The transport that this process dials. Without it, the process only listens. */
    readonly host?: Mesh;
  },
): TransportOnlyProcess {
  const started = { hasEnded: false };
  const mesh = openMeshOver({
    clusterId: CLUSTER_ID,
    nodeId: id,
    incarnation,
    events: {
      onMessage: () => {},
      onPeerUp: () => {},
      onPeerDown: () => {},
      onRunsTwice: () => {
        started.hasEnded = true;
        void mesh.close();
      },
    },
    dial: () => dialMesh(link, () => host),
    random,
    timers: { setTimer: (delayMs, ring) => scheduleCancellable(link.queue, delayMs, ring) },
  });
  return Object.assign(started, { mesh });
}

function urlOf({ id }: NodeIdentity): string {
  return `http://${id}`;
}
