// Observes a simulated cluster and makes a frame of each visible event. It leaves the digest
// unchanged.

import { decodeMessage } from "@raftkv/core/codec";
import type { Input } from "@raftkv/core/replica";
import type { BaseCluster, Packet } from "@raftkv/sim/cluster";
import type {
  ClientRequest,
  DiskFault,
  Frame,
  InFlightMessage,
  NodeView,
  Note,
  OneWayLinkFault,
} from "./frame.ts";
import { narrate, type NodeEvent } from "./narration.ts";
import { type CommandLabelers, viewOf } from "./node_view.ts";
import { messageLabelAndName } from "./wording.ts";

/** What the recorder has observed since it captured the last frame. */
class ObservationsSinceLastFrame {
  cause: string | null = null;
  readonly notes: Note[] = [];
  readonly sent: InFlightMessage[] = [];
  readonly stepped = new Set<string>();
  readonly received = new Map<string, NodeEvent["received"]>();
}

/** Observes a simulated cluster, and turns each visible event into a frame. */
export class Recorder {
  /** All client requests so far. Each captured frame includes this list. */
  requests: readonly ClientRequest[] = [];
  /** The injected disk faults by node id, which captured frames show. */
  readonly diskFaults: Map<string, DiskFault> = new Map();
  readonly #cluster: BaseCluster<unknown>;
  readonly #labels: CommandLabelers;
  readonly #flights = new Map<Packet, InFlightMessage>();
  #flightCount = 0;
  #seen = new ObservationsSinceLastFrame();
  #nodes: readonly NodeView[] = [];
  #links: readonly OneWayLinkFault[] = [];
  #violation: string | null = null;

  constructor(cluster: BaseCluster<unknown>, labels: CommandLabelers) {
    this.#cluster = cluster;
    this.#labels = labels;
    cluster.network.onPacket = (packet) => this.#onPacket(packet);
    cluster.witnesses.add({
      onReceived: ({ id }, from, message) => {
        this.#seen.received.set(id, { from, message });
        this.#onInput(id, `${id} receives ${messageLabelAndName(message)[1]} from ${from}.`);
      },
      onTold: ({ id }, input) => this.#onInput(id, describeNodeInput(id, input)),
      onStepped: ({ id }) => this.#onInput(id, null),
      onCrashed: (id) => this.#onInput(id, `${id} stops.`),
      onStarted: ({ id }) => this.#onInput(id, `${id} starts from its disk.`),
    });
  }

  /** The last node that took part in the present event. */
  get activeId(): string | undefined {
    return [...this.#seen.stepped].at(-1);
  }

  /** Whether the run has violated an invariant so far. */
  get isViolated(): boolean {
    return this.#violation !== null;
  }

  /** Returns the network packets of the messages in flight for which `test` returns true. */
  packetsOf(test: (flight: InFlightMessage) => boolean): Packet[] {
    return [...this.#flights].filter(([, flight]) => test(flight)).map(([packet]) => packet);
  }

  /** Adds a note to the frame of the current event. */
  note(note: Note): void {
    this.#seen.notes.push(note);
    if (note.kind === "action") this.#seen.cause = note.text;
  }

  /** Records a broken invariant. Only the first counts, since the others follow from it. */
  onViolation(invariant: string): void {
    if (this.isViolated) return;
    this.#violation = invariant;
    this.note({ kind: "violation", text: `Broken: ${invariant}.` });
  }

  /** Ends the present event. Returns its frame, or null if nothing visible happened. */
  capture(): Frame | null {
    this.#removeArrived();
    const seen = this.#seen;
    this.#seen = new ObservationsSinceLastFrame();
    const effects = this.#updateNodes(seen);
    const isAction = ({ kind }: Note) => kind === "action";
    const notes = [
      ...seen.notes.filter(isAction),
      ...effects,
      ...seen.notes.filter((note) => !isAction(note)),
    ];
    const [sent] = seen.sent;
    const cause = seen.cause ?? notes[0]?.text ??
      (sent && `${sent.from} sends ${messageLabelAndName(sent.message)[1]}.`);
    if (cause === undefined) return null;
    return {
      atMs: this.#cluster.queue.nowMs,
      nodes: this.#nodes,
      flights: [...this.#flights.values()],
      links: this.#linkFaults(),
      requests: this.requests,
      cause,
      notes,
      violation: this.#violation,
      harm: null,
      digest: this.#cluster.trace.digest,
    };
  }

  #onInput(id: string, cause: string | null): void {
    this.#seen.stepped.add(id);
    this.#seen.cause ??= cause;
  }

  #onPacket(packet: Packet): void {
    const { from, to, bytes, dueMs } = packet;
    const message = decodeMessage(bytes);
    if (message.type === "malformed") return;
    const sentMs = this.#cluster.queue.nowMs;
    const flight = { id: ++this.#flightCount, from, to, message, sentMs, dueMs };
    this.#flights.set(packet, flight);
    this.#seen.sent.push(flight);
  }

  #removeArrived(): void {
    for (const [packet, { from, to, message }] of this.#flights) {
      if (packet.state === "in_flight") continue;
      this.#flights.delete(packet);
      const isQueued = packet.state === "arrived" && this.#cluster.node(to).isUp;
      const outcome = isQueued ? "has not read" : "never gets";
      this.#seen.cause ??= `${to} ${outcome} ${messageLabelAndName(message)[1]} from ${from}.`;
    }
  }

  #updateNodes(seen: ObservationsSinceLastFrame): Note[] {
    const notes: Note[] = [];
    const { nowMs } = this.#cluster.queue;
    this.#nodes = this.#cluster.nodes.map((node, at) => {
      const before = this.#nodes[at];
      // A fault can change a node that takes no step.
      if (before && !seen.stepped.has(node.id) && seen.notes.length === 0) return before;
      const diskFault = this.diskFaults.get(node.id);
      const after = viewOf(node, { before, nowMs, diskFault, labels: this.#labels });
      const sent = seen.sent.filter(({ from }) => from === node.id).map(({ message }) => message);
      const received = seen.received.get(node.id);
      if (before) notes.push(...narrate({ before, after, sent, received }));
      return after;
    });
    return notes;
  }

  #linkFaults(): readonly OneWayLinkFault[] {
    const { nodes, network } = this.#cluster;
    const links: OneWayLinkFault[] = [];
    for (const { id: from } of nodes) {
      for (const { id: to } of nodes) {
        if (!network.isOpen(from, to)) links.push({ from, to, kind: "cut" });
        else if (network.slowMsOf({ from, to }) > 0) links.push({ from, to, kind: "slow" });
      }
    }
    if (JSON.stringify(links) !== JSON.stringify(this.#links)) this.#links = links;
    return this.#links;
  }
}

function describeNodeInput(id: string, input: Input): string | null {
  switch (input.kind) {
    case "persisted":
      return `The disk of ${id} finishes a sync.`;
    case "peer_down":
      return `${id} sees its connection to ${input.peer} close.`;
    case "peer_up":
      return `${id} connects to ${input.peer}.`;
    default:
      return null;
  }
}
