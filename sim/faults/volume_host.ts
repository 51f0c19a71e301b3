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
  successorId,
} from "@raftkv/core/raft";
import {
  healingChange,
  type Input,
  nextHealingStep,
  Replica,
  type Reply,
  type RosterAnswer,
  SecondStoreGuard,
  type Survey,
} from "@raftkv/core/replica";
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
  /** Whether an empty host replaces its former self. */
  readonly heals: boolean;
  /** Called when a host gets a linearizable read. Returns the receiver of the number of its keys. */
  readonly beginRead: (host: VolumeHost) => (keyCount: number) => void;
}

interface Volume {
  readonly disk: SimulatedDisk;
  readonly incarnation: string;
  isFenced: boolean;
  /** The id of its node; null until the first start has found one. */
  id: NodeId | null;
  /** The members when the cluster added the node; null for a founder. */
  joined: readonly Member[] | null;
}

interface Process {
  readonly machine: KvStateMachine;
  readonly replica: Replica<CommandResult>;
  readonly guard: SecondStoreGuard;
  readonly mesh: Mesh;
  readonly pending: Map<number, (reply: Reply<CommandResult>) => void>;
}

/** One member of a cluster, running or not. */
export class VolumeHost {
  readonly member: Member;
  readonly #options: VolumeHostOptions;
  #volume: Volume;
  #process: Process | null = null;
  /** Identifies the present attempt of an empty node to find its place. */
  #search: object | null = null;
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

  /** The id of the node on the present volume; null while it has none. */
  get id(): NodeId | null {
    return this.#volume.id;
  }

  /** Identifies the present volume. */
  get incarnation(): string {
    return this.#volume.incarnation;
  }

  /** Whether it has a key, and knows the present nodes of all hosts as the only members and voters. */
  get isSettled(): boolean {
    if (this.#process === null || this.#process.machine.size === 0) return false;
    const { hosts } = this.#options;
    const { configuration: { members, voters }, isConfigurationCommitted } = this.#process.replica;
    return isConfigurationCommitted && members.length === hosts.length &&
      hosts.every(({ id, incarnation }) =>
        voters.includes(id!) && members.some((each) => each.incarnation === incarnation)
      );
  }

  /** Starts the node. An old release shows no roster in its handshakes. */
  start({ isOldRelease = false } = {}): void {
    const { heals, hosts, random } = this.#options;
    if (heals && this.#volume.id === null) return this.#survey(this.#search = {});
    const id = this.#volume.id ??= this.member.id;
    const founders = this.#volume.joined === null ? hosts.map(({ member }) => member) : [];
    const { disk, incarnation } = this.#volume;
    const machine = new KvStateMachine();
    const replica = new Replica({
      ...{ id, incarnation, machine, random, now: this.#now() },
      ...{ timing: DEFAULT_TIMING, windows: DEFAULT_FLOW_CONTROL, snapshotLogBytesMin: 1 << 20 },
      initialConfiguration: configurationOf(founders),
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
    const mesh = this.#openMesh(guard, isOldRelease);
    this.#process = { machine, replica, guard, mesh, pending: new Map() };
    for (const { id } of guard.membersToAsk) this.#ask(id);
    this.#after(DEFAULT_TIMING.electionTimeoutMsMin, () => guard.onWaitOver());
    this.#tick();
  }

  /** Ends the node if it runs. */
  stop(): void {
    void this.#process?.mesh.close();
    this.#process = this.#search = null;
  }

  /** Ends the node, and gives the host an empty volume. */
  loseVolume(): void {
    this.stop();
    this.#volume = emptyVolume(this.#options.random);
  }

  /** Sends the node a linearizable read. */
  request(): void {
    const onRead = this.#options.beginRead(this);
    this.#call((asked) => ({ kind: "read", mode: "linearizable", ...asked }), ({ kind }) => {
      if (kind === "readable") onRead(this.#process!.machine.size);
    });
  }

  /** Sends the node a command. */
  propose(payload: Uint8Array, onApplied: () => void): void {
    this.#call((asked) => ({ kind: "propose", payload, ...asked }), ({ kind }) => {
      if (kind === "applied") onApplied();
    });
  }

  /** Returns a stopped host with the same settings and an empty volume. */
  emptyTwin(): VolumeHost {
    return new VolumeHost(this.member.id, this.#options);
  }

  #call(
    inputOf: (asked: { requestId: number; deadlineMs: number }) => Input,
    onReply: (reply: Reply<CommandResult>) => void,
  ): void {
    const requestId = ++this.#requestId;
    this.#process?.pending.set(requestId, onReply);
    this.#push(inputOf({ requestId, deadlineMs: this.#now().monotonicMs + REQUEST_MS }));
  }

  /** Asks the other hosts, each at another moment, and takes the next step. Some answers are lost. */
  #survey(search: object): void {
    const { hosts, link: { queue }, random } = this.#options;
    const whileSearching = (delayMs: number, work: () => void) =>
      queue.after(delayMs, () => this.#search === search && work());
    const surveys: Survey[] = [];
    for (const host of hosts.filter((each) => each !== this)) {
      whileSearching(random() * SURVEY_MS, () => {
        const answer = host.#search === null ? host.#response() : "empty";
        surveys.push({ member: host.member, answer: random() < LOST_SHARE ? null : answer });
      });
    }
    const startAs = (place: Pick<Volume, "id" | "joined">) => {
      Object.assign(this.#volume, place);
      this.#search = null;
      this.start();
    };
    whileSearching(SURVEY_MS, () => {
      const step = nextHealingStep({ ...this.member, clusterId: CLUSTER_ID }, surveys);
      if (step.kind === "first_start") return startAs({ id: this.member.id, joined: null });
      whileSearching(step.kind === "wait" ? 0 : REQUEST_MS, () => this.#survey(search));
      if (step.kind === "wait") return;
      const successor = { ...this.member, id: successorId(this.member.id, random) };
      hosts.find(({ member }) => member === step.witnesses[0])!.#add(successor, (joined) => {
        if (random() >= LOST_SHARE) whileSearching(0, () => startAs({ id: successor.id, joined }));
      });
    });
  }

  #add(successor: Member, onAdded: (members: readonly Member[]) => void): void {
    if (this.#process === null) return;
    const { configuration, configurationIndex: expectedIndex } = this.#process.replica;
    const change = healingChange(configuration, successor);
    this.#call(
      (asked) => ({ kind: "change_membership", change, expectedIndex, ...asked }),
      (reply) => {
        if (reply.kind === "membership_changed") onAdded(reply.configuration.members);
      },
    );
  }

  #openMesh(guard: SecondStoreGuard, isOldRelease: boolean): Mesh {
    const { hosts, link, random } = this.#options;
    return openMeshOver({
      ...{ clusterId: CLUSTER_ID, nodeId: this.#volume.id!, random },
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
    this.#after(0, ({ mesh, pending, replica }) => {
      replica.step(this.#now(), input);
      const { persist, replies, sendAfterPersist, sendNow } = replica.drain();
      if (persist !== null) {
        this.#volume.disk.append(persist);
        this.#push({ kind: "persisted", ticket: persist.ticket });
      }
      for (const { to, message } of [...sendNow, ...sendAfterPersist]) {
        mesh.send(to, encodeMessage(message));
      }
      if (input.kind === "tick" || persist !== null) mesh.setPeers(this.#peersOf(replica));
      for (const reply of replies) {
        pending.get(reply.requestId)?.(reply);
        pending.delete(reply.requestId);
      }
    });
  }

  /** A new member also connects to those that it was told of, until its log names it. */
  #peersOf({ id, members, peers }: Replica<CommandResult>): readonly Member[] {
    const told = members.some((member) => member.id === id) ? [] : this.#volume.joined ?? [];
    return [
      ...peers,
      ...told.filter((each) => each.id !== id && !peers.some((peer) => peer.id === each.id)),
    ];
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

const REQUEST_MS = 1_000;
const SURVEY_MS = 300;
const LOST_SHARE = 0.1;

function emptyVolume(random: Random): Volume {
  return {
    disk: new SimulatedDisk(),
    incarnation: incarnationFrom(random),
    isFenced: false,
    id: null,
    joined: null,
  };
}
