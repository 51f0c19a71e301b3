// The peers that a node admits by their introductions, and the URLs at which it introduces itself.

import { assertEquals } from "@std/assert";
import type { Peer } from "@raftkv/core";
import { encodeConfiguration } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import {
  type Configuration,
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type DurableState,
  type Entry,
  type Member,
  type NodeId,
  type StoredEntry,
} from "@raftkv/core/raft";
import { Replica } from "@raftkv/core/replica";
import type { AuthenticatedDiscoveryMessage } from "@raftkv/transport";
import { PeerDiscovery } from "../../../server/membership/peer_discovery.ts";
import { PeerSelector } from "../../../server/membership/peer_connections.ts";
import { position, snapshot } from "../../support/harness/raft_messages.ts";
import { ManualClock } from "../../support/host.ts";

const urlOf = (id: string) => `http://${id}.test`;
const directoryOf = (id: string) => `directory of ${id}`;

/** Parses `n1 n2? n3!`. The directory of `n2?` is unknown, and `n3!` is known by another one. */
function voters(text: string): Configuration {
  return configurationOf(
    text.split(" ").map((word): Member => {
      const id = word.replace(/[?!]$/, "") as NodeId;
      return {
        id,
        url: urlOf(id),
        ...word.endsWith("?") ? {} : { incarnation: directoryOf(word) },
      };
    }),
  );
}

/** Returns an entry: a configuration, or else one without content. */
function entry(at: readonly [number, number], members?: string): Entry {
  const content = members === undefined
    ? { kind: "noop" as const, payload: new Uint8Array() }
    : { kind: "configuration" as const, payload: encodeConfiguration(voters(members)) };
  return { ...position(at), timeMs: 0, ...content };
}

const NOW = { monotonicMs: 0, wallMs: 0 };

/** A node that has started on a log, and has no link. */
class Started implements Disposable {
  readonly introductions: PeerDiscovery;
  readonly up = new Set<string>();
  readonly #replica: Replica<unknown>;
  readonly #connections: PeerSelector;
  readonly #stop = new AbortController();
  readonly #clock = new ManualClock();
  #peers: readonly Peer[] = [];

  constructor(id: string, entries: readonly StoredEntry[], state: Partial<DurableState> = {}) {
    const base = position([0, 0]);
    const hardState = { term: position([1, 9]).term, votedFor: null };
    const replica = this.#replica = new Replica({
      id: id as NodeId,
      machine: new KvStateMachine(),
      random: () => 0.5,
      now: NOW,
      timing: DEFAULT_TIMING,
      windows: DEFAULT_FLOW_CONTROL,
      snapshotLogBytesMin: 1 << 20,
      initialConfiguration: configurationOf([]),
      recovered: { hardState, snapshot: null, base, entries, ...state },
    });
    const transport = {
      setPeers: (peers: readonly Peer[]) => void (this.#peers = peers),
      send: () => false,
      isUp: (peer: string) => this.up.has(peer),
      close: () => Promise.resolve(),
    };
    const shared = { replica, transport, url: urlOf(id) };
    const connections = this.#connections = new PeerSelector({
      ...shared,
      clock: this.#clock,
      listed: [],
      knownMembers: [],
      signal: this.#stop.signal,
      onDropped: () => {},
    });
    connections.update();
    this.introductions = new PeerDiscovery({
      ...shared,
      clusterId: "c",
      incarnation: directoryOf(id),
      timing: DEFAULT_TIMING,
      connections,
      urls: [],
      onHeard: () => {},
    });
  }

  /** The introduction of the node, as another receives it. */
  get shown(): AuthenticatedDiscoveryMessage {
    const { id } = this.#replica;
    return { ...this.introductions.discoveryMessage, from: id, incarnation: directoryOf(id) };
  }

  /** Returns the peers of the transport, once the links to dropped ones have ended. */
  peers(): readonly Peer[] {
    this.#clock.advance(60_000);
    return this.#peers;
  }

  /** Hands the node an introduction, and returns whether the sender is its peer afterwards. */
  admits(sender: AuthenticatedDiscoveryMessage): boolean {
    this.introductions.onDiscoveryMessage(sender);
    return this.peers().some(({ id }) => id === sender.from);
  }

  /** Appends the entries of a leader, and commits them. */
  follow(leader: string, previous: readonly [number, number], entries: readonly Entry[]): void {
    const { term } = this.#replica;
    const leaderCommit = entries.at(-1)!.index;
    this.#replica.step(NOW, {
      kind: "message",
      from: leader as NodeId,
      message: {
        type: "append_request",
        term,
        previous: position(previous),
        entries,
        leaderCommit,
      },
    });
    this.#connections.update();
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}

function shownBy(
  id: string,
  members: string,
  at: readonly [number, number],
): AuthenticatedDiscoveryMessage {
  return {
    from: id as NodeId,
    incarnation: directoryOf(id),
    configuration: voters(members),
    position: position(at),
    url: urlOf(id),
    memberUrls: [],
  };
}

/** A log of n3 that ends at entry 3 of term 2. */
const AWAY = [entry([1, 1], "n1 n2 n3"), entry([2, 2]), entry([3, 2])];

// [L-2]
Deno.test("a node admits an unknown peer only if the peer's log is more up to date, by term and then index", () => {
  const cases = [
    [[4, 2], true],
    [[2, 3], true],
    [[3, 2], false],
    [[2, 2], false],
    [[99, 1], false],
    [[0, 0], false],
  ] as const;
  for (const [at, expected] of cases) {
    using node = new Started("n3", AWAY);
    assertEquals(node.admits(shownBy("n4", "n1 n3 n4", at)), expected, `${at}`);
  }
});

// [L-2]
Deno.test("admitting a peer needs a configuration that lists both nodes with matching data directory ids", () => {
  const cases = {
    "n3 n4 n5": true,
    "n1 n3? n4?": true,
    "n1 n4": false,
    "n1 n3": false,
    "n1 n3! n4": false,
    "n1 n3 n4!": false,
    "n1! n3 n4": false,
    // A second store that has replaced its founders, and has never met n3.
    "n3? n4 n5": false,
  };
  for (const [members, expected] of Object.entries(cases)) {
    using node = new Started("n3", AWAY);
    assertEquals(node.admits(shownBy("n4", members, [9, 3])), expected, members);
  }
});

// [L-2]
Deno.test("the link to an admitted peer is pinned to the data directory id in its introduction", () => {
  using node = new Started("n3", AWAY);
  node.admits(shownBy("n4", "n1 n3 n4?", [9, 3]));
  assertEquals(node.peers().at(-1)?.incarnation, directoryOf("n4"));
});

// [L-2]
Deno.test("a new member not yet in its own log admits other peers and advertises log position 0", () => {
  for (const log of [[], [entry([1, 1], "n1 n2 n3"), entry([2, 5])]]) {
    using node = new Started("n5", log);
    assertEquals(node.shown.position, position([0, 0]));
    assertEquals(node.admits(shownBy("n4", "n4 n5", [9, 5])), true);
  }
});

// [L-2] [M-7]
Deno.test("a removed member is admitted only by nodes whose log or snapshot lacks the removal", () => {
  const log = [...AWAY, entry([4, 3], "n1 n3 n4"), entry([5, 3], "n1 n3"), entry([6, 3])];
  using away = new Started("n3", AWAY);
  using current = new Started("n3", log.slice(0, 4));
  current.follow("n1", [4, 3], [log[4]!]);
  const taken = { ...snapshot([5, 3]), configuration: voters("n1 n3") };
  using restarted = new Started("n3", [], { snapshot: taken, base: taken.last });
  for (const length of [4, 5, 6]) {
    using removed = new Started("n4", log.slice(0, length));
    const admitted = [away, current, restarted].map((node) => node.admits(removed.shown));
    assertEquals(admitted, [true, false, false], `${length}`);
  }
});

// [L-2]
Deno.test("a node drops an admitted peer once the configuration entry that listed the peer is overwritten", () => {
  using node = new Started("n3", AWAY);
  const peers = () => (node.introductions.nextRound(), node.peers().map(({ id }) => `${id}`));
  node.admits(shownBy("n4", "n1 n2 n3 n4", [9, 3]));
  node.admits(shownBy("n5", "n1 n2 n3 n5", [6, 4]));
  node.follow("n5", [3, 2], [entry([4, 2])]);
  assertEquals(peers(), ["n1", "n2", "n4", "n5"]);
  // The next leader has overwritten the configuration of n4.
  node.follow("n5", [4, 2], [entry([5, 4])]);
  assertEquals(peers(), ["n1", "n2", "n5"]);
  node.follow("n5", [5, 4], [entry([6, 4], "n1 n2 n3 n5")]);
  assertEquals(peers(), ["n1", "n2", "n5"]);
});

// [L-2]
Deno.test("when admitting peers, a node counts its log only up to a lost entry that may be a newer configuration", () => {
  const lost = (at: readonly [number, number]): StoredEntry => ({ kind: "lost", ...position(at) });
  const member = shownBy("n4", "n1 n3 n4", [2, 2]);
  using after = new Started("n3", [AWAY[0]!, lost([2, 2]), AWAY[2]!]);
  using before = new Started("n3", [AWAY[0]!, lost([2, 2]), entry([3, 2], "n1 n2 n3")]);
  using stateless = new Started("n3", [entry([4, 2])], { base: position([3, 2]) });
  assertEquals([after, before, stateless].map((node) => node.admits(member)), [true, false, true]);
});

Deno.test("a node caps the number of admitted peers and of URLs learned from introductions", () => {
  using node = new Started("n3", AWAY);
  for (let count = 0; count < 200; count++) {
    const memberUrls = [urlOf(`heard${count}`)];
    node.admits({ ...shownBy(`m${count}`, `n3 m${count}`, [9, 3]), memberUrls });
  }
  assertEquals([node.peers().length, node.peers().at(-1)?.id], [2 + 64, "m199"]);
  assertEquals([...node.introductions.nextRound()].length, 2 + 64 + 128);
});

// [L-1]
Deno.test("a node introduces itself to all known URLs while leaderless, and otherwise only to disconnected peers", () => {
  using node = new Started("n3", AWAY);
  const round = () => [...node.introductions.nextRound()].sort();
  const moved = {
    ...shownBy("n2", "n1 n2 n3", [1, 1]),
    url: urlOf("moved"),
    memberUrls: [urlOf("heard"), urlOf("n3"), "file:///", "http://0.0.0.0:1"],
  };
  node.up.add("n1");
  node.admits(moved);
  node.admits({ ...moved, incarnation: "another", url: urlOf("other"), memberUrls: [urlOf("x")] });
  assertEquals(node.shown.memberUrls, ["n1", "n2", "moved"].map(urlOf));
  assertEquals(round(), ["heard", "moved", "n1", "n2"].map(urlOf));
  assertEquals(round(), ["moved", "n1", "n2"].map(urlOf));
  node.follow("n1", [3, 2], [entry([4, 9])]);
  assertEquals(round(), ["moved", "n2"].map(urlOf));
  node.up.add("n2");
  assertEquals(round(), []);
});
