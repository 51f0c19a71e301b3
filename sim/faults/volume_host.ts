/**
 * A machine whose volume can be lost. It runs the production replica behind the production mesh and
 * guard, so that handshakes decide who talks to whom.
 *
 * @module
 */

import type { Random } from "@raftkv/core";
import { decodeMessage, encodeMessage } from "@raftkv/core/codec";
import { type CommandResult, KvStateMachine } from "@raftkv/core/kv";
import {
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Instant,
  type Member,
  type NodeId,
} from "@raftkv/core/raft";
import { type Input, Replica, type RosterAnswer, SecondStoreGuard } from "@raftkv/core/replica";
import { type Mesh, openMeshOver } from "@raftkv/transport/links";
import { incarnationFrom } from "../clock/chance.ts";
import { SimulatedDisk } from "../storage/disk.ts";
import { CLUSTER_ID } from "./impostor.ts";
import { dialMesh, later, type Link } from "./virtual_socket.ts";

/** The surroundings of a host. */
export interface VolumeHostOptions {
  readonly link: Link;
  readonly random: Random;
  /** All hosts of the cluster. */
  readonly hosts: readonly VolumeHost[];
  /** Called when a host answers a linearizable read, with the number of its keys. */
  readonly onRead: (host: VolumeHost, keyCount: number) => void;
}

interface Volume {
  readonly disk: SimulatedDisk;
  readonly incarnation: string;
  isFenced: boolean;
}

interface Process {
  readonly machine: KvStateMachine;
  readonly replica: Replica<CommandResult>;
  readonly guard: SecondStoreGuard;
  readonly mesh: Mesh;
}

/** One member of a cluster, running or not. */
export class VolumeHost {
  readonly member: Member;
  readonly #options: VolumeHostOptions;
  #volume: Volume;
  #process: Process | null = null;
  #requestId = 0;

  constructor(id: NodeId, options: VolumeHostOptions) {
    this.member = { id, url: `sim://${id}` };
    this.#options = options;
    this.#volume = emptyVolume(options.random);
  }

  /** Whether its guard has ended the node on the present volume. */
  get isFenced(): boolean {
    return this.#volume.isFenced;
  }

  /** Whether it has a key, and knows the directories of all members. */
  get isSettled(): boolean {
    return this.#process !== null && this.#process.machine.size > 0 &&
      this.#process.replica.members.every(({ incarnation }) => incarnation !== undefined);
  }

  /** Starts the node. An old release shows no roster in its handshakes. */
  start({ isOldRelease = false } = {}): void {
    const { hosts, random } = this.#options;
    const { disk, incarnation } = this.#volume;
    const machine = new KvStateMachine();
    const replica = new Replica({
      ...{ id: this.member.id, incarnation, machine, random, now: this.#now() },
      ...{ timing: DEFAULT_TIMING, windows: DEFAULT_FLOW_CONTROL, snapshotLogBytesMin: 1 << 20 },
      initialConfiguration: configurationOf(hosts.map(({ member }) => member)),
      recovered: disk.recover(),
    });
    const guard = new SecondStoreGuard({
      ...{ clusterId: CLUSTER_ID, incarnation, replica },
      push: (input) => this.#push(input),
      onFenced: () => {
        this.#volume.isFenced = true;
        this.#after(0, () => this.stop());
      },
    });
    this.#process = { machine, replica, guard, mesh: this.#openMesh(guard, isOldRelease) };
    for (const { id } of guard.membersToAsk) this.#ask(id);
    this.#after(DEFAULT_TIMING.electionTimeoutMsMin, () => guard.onWaitOver());
    this.#tick();
  }

  /** Ends the node if it runs. */
  stop(): void {
    void this.#process?.mesh.close();
    this.#process = null;
  }

  /** Ends the node, and gives the host an empty volume. */
  loseVolume(): void {
    this.stop();
    this.#volume = emptyVolume(this.#options.random);
  }

  /** Sends the node a command, or without one a linearizable read. */
  request(payload?: Uint8Array): void {
    const asked = { requestId: ++this.#requestId, deadlineMs: this.#now().monotonicMs + 1_000 };
    if (payload === undefined) this.#push({ kind: "read", mode: "linearizable", ...asked });
    else this.#push({ kind: "propose", payload, ...asked });
  }

  #openMesh(guard: SecondStoreGuard, isOldRelease: boolean): Mesh {
    const { hosts, link, random } = this.#options;
    return openMeshOver({
      ...{ clusterId: CLUSTER_ID, nodeId: this.member.id, random },
      ...isOldRelease ? {} : { rosters: guard },
      incarnation: this.#volume.incarnation,
      timers: { setTimer: (delayMs, ring) => later(link.queue, delayMs, ring) },
      dial: (url) => {
        const peer = hosts.find(({ member }) => url.startsWith(member.url))!;
        return dialMesh(link, () => peer.#process?.mesh);
      },
      events: {
        onPeerUp: (peer, known) => this.#push({ kind: "peer_up", peer, incarnation: known! }),
        onPeerDown: (peer) => this.#push({ kind: "peer_down", peer }),
        onMessage: (from, bytes) => {
          const message = decodeMessage(bytes);
          if (message.type !== "malformed") guard.onMessage({ kind: "message", from, message });
        },
      },
    });
  }

  /** Asks a member for its roster. The answer arrives before the node stops waiting. */
  #ask(id: NodeId): void {
    const { hosts, random } = this.#options;
    const response = hosts.find(({ member }) => member.id === id)!.#response();
    const delayMs = random() * DEFAULT_TIMING.electionTimeoutMsMin;
    this.#after(delayMs, ({ guard }) => guard.onAnswer(id, response));
  }

  #response(): RosterAnswer | null {
    if (this.#process === null) return null;
    const { id, members, configurationIndex } = this.#process.replica;
    return { clusterId: CLUSTER_ID, nodeId: id, members, index: configurationIndex };
  }

  #tick(): void {
    this.#push({ kind: "tick" });
    this.#after(DEFAULT_TIMING.heartbeatMs, () => this.#tick());
  }

  #push(input: Input): void {
    this.#after(0, ({ machine, mesh, replica }) => {
      replica.step(this.#now(), input);
      const { persist, replies, sendAfterPersist, sendNow } = replica.drain();
      if (persist !== null) {
        this.#volume.disk.append(persist);
        this.#push({ kind: "persisted", ticket: persist.ticket });
      }
      for (const { to, message } of [...sendNow, ...sendAfterPersist]) {
        mesh.send(to, encodeMessage(message));
      }
      if (input.kind === "tick" || persist !== null) mesh.setPeers(replica.peers);
      if (replies.some(({ kind }) => kind === "readable")) this.#options.onRead(this, machine.size);
    });
  }

  /** Does something later, if the present process still runs then. */
  #after(delayMs: number, work: (running: Process) => void): void {
    const running = this.#process;
    this.#options.link.queue.after(delayMs, () => {
      if (running !== null && running === this.#process) work(running);
    });
  }

  #now(): Instant {
    const { nowMs } = this.#options.link.queue;
    return { monotonicMs: nowMs, wallMs: Math.floor(nowMs) };
  }
}

function emptyVolume(random: Random): Volume {
  return { disk: new SimulatedDisk(), incarnation: incarnationFrom(random), isFenced: false };
}
