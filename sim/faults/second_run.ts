// Two processes that are one member, because a copy of its directory was started beside it. Both
// link up to the same peer; which of them ends, the production meshes of all three decide.

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { type Mesh, openMeshOver } from "@raftkv/transport/links";
import type { FaultPhase } from "./fault.ts";
import { CLUSTER_ID } from "./impostor.ts";
import { dialMesh, later, type Link } from "./virtual_socket.ts";

/** A node, as its peers know it. */
interface NodeIdentity {
  /** Its id. */
  readonly id: NodeId;
  /** The id of its data directory. */
  readonly incarnation: string;
}

/** Within this time the later process ends: after a few attempts to link up. */
const LIMIT_MS = 10_000;

/** Longest time that a frame takes. */
const FRAME_MS_MAX = 50;

/**
 * Starts a member, and a copy of it some time later.
 *
 * @param member Has the smaller id of the two, so that it dials.
 */
export function runTwice(
  phase: FaultPhase,
  { member, peer }: { readonly member: NodeIdentity; readonly peer: NodeIdentity },
): void {
  const { marks, random, world: { queue } } = phase;
  const link: Link = { queue, frameMs: () => random() * FRAME_MS_MAX };
  const host = openProcess(peer, { link, random });
  const start = () => openProcess(member, { link, random, host: host.mesh });
  host.mesh.setPeers([{ id: member.id, url: urlOf(member) }]);
  const peers = [{ id: peer.id, url: urlOf(peer) }];
  const original = start();
  original.mesh.setPeers(peers);
  queue.after(1_000 + random() * 10_000, () => {
    const copy = start();
    copy.mesh.setPeers(peers);
    queue.owesTurn = true;
    queue.after(LIMIT_MS, () => {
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

/** A process, as far as its links go. */
interface LinkedProcess {
  readonly mesh: Mesh;
  /** Whether it has ended because another one was there before it. */
  readonly hasEnded: boolean;
}

function openProcess(
  { id, incarnation }: NodeIdentity,
  { host, link, random }: {
    readonly link: Link;
    readonly random: () => number;
    /** Mesh that it dials; not given, it only listens. */
    readonly host?: Mesh;
  },
): LinkedProcess {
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
    timers: { setTimer: (delayMs, ring) => later(link.queue, delayMs, ring) },
  });
  return Object.assign(started, { mesh });
}

function urlOf({ id }: NodeIdentity): string {
  return `http://${id}`;
}
