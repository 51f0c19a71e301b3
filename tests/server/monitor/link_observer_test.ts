// When a failed link is a warning. tests/sim/nodes/node_logs_test.ts has whole nodes.

import { assertEquals } from "@std/assert";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { LinkObserver } from "../../../server/monitor/link_observer.ts";
import type { NodeEvent } from "../../../server/monitor/node_events.ts";

const IDS = ["n1", "n2", "n3", "n4", "n5"] as NodeId[];
const [N1, N2, N3] = IDS as [NodeId, NodeId, NodeId];
const STRANGER = "x1" as NodeId;

function membersOf(ids: readonly NodeId[]) {
  return ids.map((id) => ({ id, url: `http://${id}.test` }));
}

/** The observer of n1, with its transport and its time. */
class Scene {
  readonly replica = {
    id: N1,
    leaderId: null as NodeId | null,
    configuration: configurationOf(membersOf([N1])),
    awaitedFounders: membersOf([]),
  };
  readonly peers = new Set([N2, N3]);
  readonly #up = new Set<NodeId>();
  readonly #events: NodeEvent[] = [];
  readonly observer = new LinkObserver({
    replica: this.replica,
    isPeer: (id) => this.peers.has(id),
    isUp: (id) => this.peers.has(id) && this.#up.has(id),
    onEvent: (event) => this.#events.push(event),
  });
  #nowMs = 0;

  constructor() {
    this.observer.review(0);
  }

  connect(peer: NodeId): void {
    this.#up.add(peer);
    this.observer.onUp(peer);
  }

  disconnect(peer: NodeId, reason: string): void {
    this.#up.delete(peer);
    this.observer.onDown(peer, reason);
  }

  /** Lets time pass, and returns the events since the last call. */
  after(ms: number, stepMs = 500): readonly NodeEvent[] {
    for (let passed = 0; passed < ms; passed += stepMs) this.observer.review(this.#nowMs += stepMs);
    return this.#events.splice(0);
  }
}

function tentative(peer: NodeId, reason: string): NodeEvent {
  return { kind: "peer_down", peer, reason, isTentative: true };
}

Deno.test("a failed attempt is reported at once as tentative, and once more if no link follows in five seconds", () => {
  const scene = new Scene();
  scene.disconnect(N2, "a");
  scene.disconnect(N3, "b");
  scene.observer.onRefused(STRANGER, "c");
  assertEquals(scene.after(0), [tentative(N2, "a"), tentative(N3, "b"), tentative(STRANGER, "c")]);
  assertEquals(scene.after(4_500), []);
  scene.connect(N2);
  assertEquals(scene.after(500), [
    { kind: "peer_up", peer: N2 },
    { kind: "peer_unreachable", peer: N3, reason: "b" },
    { kind: "peer_unreachable", peer: STRANGER, reason: "c" },
  ]);
  assertEquals(scene.after(60_000), []);
});

Deno.test("a lost link is never tentative, even right after a refused attempt of its peer", () => {
  const scene = new Scene();
  scene.connect(N2);
  scene.observer.onRefused(N2, "crossing");
  scene.disconnect(N2, "closed");
  assertEquals(scene.after(60_000).slice(1), [
    tentative(N2, "crossing"),
    { kind: "peer_down", peer: N2, reason: "closed" },
    { kind: "peer_unreachable", peer: N2, reason: "closed" },
  ]);
});

Deno.test("a lost link that opens again within five seconds has no sequel", () => {
  const scene = new Scene();
  scene.connect(N2);
  scene.disconnect(N2, "closed");
  scene.after(4_500);
  scene.connect(N2);
  assertEquals(scene.after(60_000), [{ kind: "peer_up", peer: N2 }]);
});

Deno.test("a refusal beside a link that has long been open is a fault at once", () => {
  const scene = new Scene();
  scene.connect(N2);
  scene.after(5_000);
  scene.observer.onRefused(N2, "a clone");
  assertEquals(scene.after(60_000), [{ kind: "peer_unreachable", peer: N2, reason: "a clone" }]);
});

Deno.test("a failed attempt has no sequel if its peer has left the cluster, or the node stops", () => {
  for (const end of [(s: Scene) => s.peers.delete(N2), (s: Scene) => s.observer.stop()]) {
    const scene = new Scene();
    scene.disconnect(N2, "a");
    end(scene);
    assertEquals(scene.after(60_000), [tentative(N2, "a")]);
  }
});

Deno.test("a pause of the process does not count as time without a link", () => {
  const scene = new Scene();
  scene.replica.configuration = configurationOf(membersOf([N1, N2, N3]));
  scene.disconnect(N2, "a");
  assertEquals(scene.after(60_000, 60_000), [tentative(N2, "a")]);
});

Deno.test("a follower that reaches only its leader has a majority until that one steps down", () => {
  const scene = new Scene();
  scene.replica.configuration = configurationOf(membersOf(IDS));
  scene.replica.leaderId = N2;
  scene.connect(N2);
  assertEquals(scene.after(60_000), [{ kind: "peer_up", peer: N2 }]);
  scene.replica.leaderId = null;
  assertEquals(scene.after(500), [{ kind: "no_majority", unreachable: membersOf(IDS.slice(2)) }]);
  scene.replica.leaderId = N2;
  assertEquals(scene.after(500), [{ kind: "has_majority" }]);
});

Deno.test("both halves of a joint configuration need a majority, and a learner counts for neither", () => {
  const scene = new Scene();
  const [, , , n4, n5] = membersOf(IDS);
  scene.replica.configuration = {
    ...configurationOf(membersOf(IDS)),
    voters: [N1, N2],
    votersOutgoing: [N1, n4!.id],
    learners: [N3, n5!.id],
  };
  scene.connect(N2);
  scene.connect(N3);
  assertEquals(scene.after(60_000).slice(2), [{ kind: "no_majority", unreachable: [n4!] }]);
});

Deno.test("a founder names those that it waits for after five seconds, and again only if they change", () => {
  const scene = new Scene();
  scene.replica.awaitedFounders = membersOf([N2, N3]);
  assertEquals(scene.after(4_500), []);
  assertEquals(scene.after(60_000), [{
    kind: "awaits_founders",
    unreachable: membersOf([N2, N3]),
  }]);
  scene.replica.awaitedFounders = membersOf([N3]);
  assertEquals(scene.after(60_000), [{ kind: "awaits_founders", unreachable: membersOf([N3]) }]);
  scene.replica.awaitedFounders = [];
  assertEquals(scene.after(60_000), []);
});
