// The contract of a transport, as tests for any implementation.

import { bytesEqual } from "@raftkv/core/bytes";
import {
  invariant,
  LIMITS,
  type Member,
  type NodeId,
  type Transport,
  type TransportEvents,
} from "@raftkv/core";

/** A node of a network under test. */
export interface ContractNode {
  /** The node's transport, which the tests exercise. */
  readonly transport: Transport;
  /** The node's id and URL, for the `setPeers` of other nodes. */
  readonly member: Member;
}

/** A network under test. */
export interface ContractNetwork {
  /** Starts a node. */
  open(id: NodeId, events: TransportEvents): Promise<ContractNode>;
  /** Breaks the link between two nodes until `heal` is called for them. */
  cut(a: NodeId, b: NodeId): void;
  /** Allows the link between two nodes again. */
  heal(a: NodeId, b: NodeId): void;
  /** Closes the network at the end of each test. Its nodes are closed unless the test failed. */
  close(): Promise<void>;
}

/** An implementation under test. */
export interface TransportSubject {
  /** The name of the implementation, with which the names of its tests begin. */
  readonly name: string;
  /** Creates an empty network. */
  readonly network: () => ContractNetwork;
}

/** A function that registers one test, such as `Deno.test`. */
export type RegisterTest = (name: string, body: () => Promise<void>) => void;

/** Records the events of a transport, and waits for them. */
export class EventLog implements TransportEvents {
  /** Every message, with its sender. */
  readonly messages: { readonly from: NodeId; readonly message: Uint8Array }[] = [];
  /** The incarnations of peers, in the order in which their links opened. */
  readonly incarnations: (string | null)[] = [];
  /** Every change of a link, as `up n1` or `down n1: reason`, and each `runs twice, says n1`. */
  readonly changes: string[] = [];
  #waiting: { readonly condition: () => boolean; readonly resolve: () => void }[] = [];

  onMessage = (from: NodeId, message: Uint8Array): void => {
    this.messages.push({ from, message });
    this.#resolveWaiters();
  };

  onPeerUp = (peer: NodeId, incarnation: string | null): void => {
    this.incarnations.push(incarnation);
    this.changes.push(`up ${peer}`);
    this.#resolveWaiters();
  };

  onRunsTwice = (peer: NodeId): void => {
    this.changes.push(`runs twice, says ${peer}`);
    this.#resolveWaiters();
  };

  onPeerDown = (peer: NodeId, reason: string): void => {
    this.changes.push(`down ${peer}: ${reason}`);
    this.#resolveWaiters();
  };

  /**
   * Resolves once `condition` is true, which is checked after every event.
   *
   * @throws {Error} if it is not within a minute
   */
  async until(what: string, condition: () => boolean): Promise<void> {
    if (condition()) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timer = setTimeout(() => {
      reject(
        new Error(`Gave up on waiting for: ${what}; changes so far: ${this.changes.join(", ")}`),
      );
    }, 60_000);
    this.#waiting.push({ condition, resolve });
    try {
      await promise;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the number of changes that begin with `text`. */
  count(text: string): number {
    return this.changes.filter((change) => change.startsWith(text)).length;
  }

  #resolveWaiters(): void {
    const ready = this.#waiting.filter(({ condition }) => condition());
    this.#waiting = this.#waiting.filter((waiter) => !ready.includes(waiter));
    for (const { resolve } of ready) resolve();
  }
}

const NODE_A = "a" as NodeId;
const NODE_B = "b" as NodeId;
const NODE_C = "c" as NodeId;

interface TestNode extends ContractNode {
  readonly id: NodeId;
  readonly log: EventLog;
}

/** Registers the contract's tests for one implementation. */
export function transportContract(subject: TransportSubject, test: RegisterTest): void {
  const rule = (sentence: string, body: (network: ContractNetwork) => Promise<void>) =>
    test(`${subject.name}: ${sentence}`, async () => {
      const network = subject.network();
      try {
        await body(network);
      } finally {
        await network.close();
      }
    });

  registerMessageTests(rule);
  registerLinkTests(rule);
  registerMembershipTests(rule);
  registerClosingTests(rule);
}

type RegisterContractTest = (
  sentence: string,
  body: (network: ContractNetwork) => Promise<void>,
) => void;

function registerMessageTests(rule: RegisterContractTest): void {
  rule("messages of every size arrive whole, in order and unaltered", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    const sizes = [0, 1, 125, 126, 65_535, 65_536, LIMITS.messageBytesMax, 3];
    for (const [from, to] of [[a, b], [b, a]] as const) {
      for (const [index, size] of sizes.entries()) {
        invariant(from.transport.send(to.id, testBytes(size)), "an empty link takes a message");
        await to.log.until(`message ${index}`, () => to.log.messages.length === index + 1);
      }
      for (const [index, size] of sizes.entries()) {
        const received = to.log.messages[index];
        invariant(received?.from === from.id, "a message bears its sender");
        invariant(bytesEqual(received.message, testBytes(size)), `${size} bytes arrive unaltered`);
      }
    }
    await closeAll(a, b);
  });

  rule(
    "many small messages are neither merged nor reordered, both ways at once",
    async (network) => {
      const [a, b] = await openLinkedNodePair(network);
      const count = 2_000;
      for (let i = 0; i < count; i++) {
        a.transport.send(NODE_B, numberedMessage(i));
        b.transport.send(NODE_A, numberedMessage(i));
      }
      for (const { log } of [a, b]) {
        await log.until("all messages", () => log.messages.length === count);
        log.messages.forEach(({ message }, i) => {
          invariant(bytesEqual(message, numberedMessage(i)), `message ${i} is in its place`);
        });
      }
      await closeAll(a, b);
    },
  );

  rule("a message is what it was when it was sent", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    const message = testBytes(100);
    a.transport.send(NODE_B, message);
    message.fill(0);
    await b.log.until("the message", () => b.log.messages.length === 1);
    const received = b.log.messages[0]?.message ?? new Uint8Array();
    invariant(
      bytesEqual(received, testBytes(100)),
      "changing a buffer after sending does not alter the message",
    );
    await closeAll(a, b);
  });

  rule("the send buffer is bounded, and what was taken arrives", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    const message = testBytes(LIMITS.snapshotChunkBytes);
    let taken = 0;
    while (taken < 1_000 && a.transport.send(NODE_B, message)) taken += 1;
    invariant(taken > 0 && taken < 1_000, "a flood without a pause is refused at some point");
    await b.log.until("what was taken", () => b.log.messages.length === taken);
    invariant(a.transport.isUp(NODE_B), "a full buffer does not break the link");
    invariant(
      a.transport.send(NODE_B, numberedMessage(1)),
      "an emptied buffer takes messages again",
    );
    await b.log.until("the last message", () => b.log.messages.length === taken + 1);
    await closeAll(a, b);
  });
}

function registerLinkTests(rule: RegisterContractTest): void {
  rule("both ends report a link once, and messages to anyone else are dropped", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    invariant(a.log.changes.join() === "up b", "one end reports the link");
    invariant(b.log.changes.join() === "up a", "the other end reports the link");
    invariant(!a.transport.isUp(NODE_C), "an unknown peer is not up");
    invariant(
      !a.transport.send(NODE_C, numberedMessage(1)),
      "a message to an unknown peer is dropped",
    );
    await closeAll(a, b);
  });

  rule(
    "a broken link is reported at both ends, drops messages, and comes back",
    async (network) => {
      const [a, b] = await openLinkedNodePair(network);
      network.cut(NODE_A, NODE_B);
      await a.log.until("down at a", () => a.log.count("down b") === 1);
      await b.log.until("down at b", () => b.log.count("down a") === 1);
      for (const [from, to] of [[a, NODE_B], [b, NODE_A]] as const) {
        invariant(!from.transport.isUp(to), "a broken link is not up");
        invariant(!from.transport.send(to, numberedMessage(1)), "a broken link queues nothing");
      }
      network.heal(NODE_A, NODE_B);
      await a.log.until("up at a", () => a.log.count("up b") === 2);
      await b.log.until("up at b", () => b.log.count("up a") === 2);
      b.transport.send(NODE_A, numberedMessage(2));
      await a.log.until("a message", () => a.log.messages.length === 1);
      invariant(a.log.count("down b") === 1, "one outage is one report");
      await closeAll(a, b);
    },
  );
}

function registerMembershipTests(rule: RegisterContractTest): void {
  rule(
    "a node that its peer does not know is refused, told why, and linked once known",
    async (network) => {
      const a = await openNode(network, NODE_A);
      const b = await openNode(network, NODE_B);
      b.transport.setPeers([]);
      a.transport.setPeers([b.member]);
      await a.log.until("a refusal", () => a.log.changes.join().includes("not_a_member"));
      invariant(!a.transport.isUp(NODE_B), "a refused link is not up");
      invariant(b.log.changes.length === 0, "an unknown peer is not reported");
      b.transport.setPeers([a.member]);
      await a.log.until("up", () => a.log.count("up b") === 1);
      await closeAll(a, b);
    },
  );

  rule(
    "a removed peer is told; the node that removed it is not, and can add it again",
    async (network) => {
      const [a, b] = await openLinkedNodePair(network);
      a.transport.setPeers([]);
      invariant(!a.transport.isUp(NODE_B), "a removed peer is not up");
      await b.log.until("down at b", () => b.log.count("down a") === 1);
      invariant(
        a.log.changes.join() === "up b",
        "a node gets no event for a peer that it removed itself",
      );
      a.transport.setPeers([b.member]);
      await a.log.until("up at a", () => a.log.count("up b") === 2);
      await b.log.until("up at b", () => b.log.count("up a") === 2);
      await closeAll(a, b);
    },
  );

  rule("naming the same peers again changes nothing", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    a.transport.setPeers([b.member]);
    b.transport.send(NODE_A, numberedMessage(1));
    await a.log.until("a message", () => a.log.messages.length === 1);
    invariant(a.log.changes.length === 1 && b.log.changes.length === 1, "the link stays");
    await closeAll(a, b);
  });
}

function registerClosingTests(rule: RegisterContractTest): void {
  rule("a closed transport is silent, and its peer is told", async (network) => {
    const [a, b] = await openLinkedNodePair(network);
    a.transport.send(NODE_B, numberedMessage(1));
    b.transport.send(NODE_A, numberedMessage(2));
    const closing = a.transport.close();
    const heard = a.log.messages.length + a.log.changes.length;
    await closing;
    await b.log.until("down at b", () => b.log.count("down a") === 1);
    a.transport.setPeers([b.member]);
    invariant(!a.transport.isUp(NODE_B), "a closed transport has no links");
    invariant(!a.transport.send(NODE_B, numberedMessage(3)), "a closed transport sends nothing");
    await a.transport.close();
    await b.transport.close();
    invariant(
      a.log.messages.length + a.log.changes.length === heard,
      "a closed transport reports no further events",
    );
  });

  rule("one node's links do not depend on each other", async (network) => {
    const a = await openNode(network, NODE_A);
    const b = await openNode(network, NODE_B);
    const c = await openNode(network, NODE_C);
    a.transport.setPeers([b.member, c.member]);
    b.transport.setPeers([a.member, c.member]);
    c.transport.setPeers([a.member, b.member]);
    for (const { log } of [a, b, c]) await log.until("two links", () => log.count("up") === 2);
    await b.transport.close();
    await a.log.until("down at a", () => a.log.changes.at(-1)?.startsWith("down b") ?? false);
    const before = c.log.count("down a");
    a.transport.send(NODE_C, numberedMessage(7));
    await c.log.until("a message", () => c.log.messages.length === 1);
    invariant(c.log.count("down a") === before, "a link between others is not touched");
    await closeAll(a, c);
  });
}

async function openNode(network: ContractNetwork, id: NodeId): Promise<TestNode> {
  const log = new EventLog();
  return { id, log, ...await network.open(id, log) };
}

async function openLinkedNodePair(network: ContractNetwork): Promise<[TestNode, TestNode]> {
  const a = await openNode(network, NODE_A);
  const b = await openNode(network, NODE_B);
  a.transport.setPeers([b.member]);
  b.transport.setPeers([a.member]);
  await a.log.until("up at a", () => a.transport.isUp(NODE_B) && a.log.count("up") === 1);
  await b.log.until("up at b", () => b.transport.isUp(NODE_A) && b.log.count("up") === 1);
  // Attempts before both knew each other may have failed; the tests count from here.
  a.log.changes.splice(0, a.log.changes.length, "up b");
  return [a, b];
}

async function closeAll(...nodes: readonly TestNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.transport.close()));
}

/** Returns `size` bytes in a pattern that makes misplaced parts of a message noticeable. */
function testBytes(size: number): Uint8Array {
  const bytes = new Uint8Array(size);
  for (let i = 0; i < size; i++) bytes[i] = i * 31 + (i >> 8);
  return bytes;
}

function numberedMessage(i: number): Uint8Array {
  return Uint8Array.of(i & 0xff, i >> 8, 0x55);
}
