import { assert, assertEquals } from "@std/assert";
import { type CommandResult, encodeCommand, keyFromBytes, KvStateMachine } from "@raftkv/core/kv";
import type { RequestId } from "@raftkv/core/replica";
import { CALM_NETWORK, Cluster } from "@raftkv/sim";
import { slow } from "../support/needs.ts";

const SEEDS = 40;
const CLIENTS = 3;
const ROUNDS = 60;

/** One increment, sent under one key until it is answered. */
interface NamedRequest {
  readonly idempotencyKey: string;
  sendings: { readonly requestId: RequestId; readonly node: string; readonly life: number }[];
  /** Counts that the client was told; all must be the same. */
  readonly answers: bigint[];
  replays: number;
}

const COUNTER = keyFromBytes(new TextEncoder().encode("n"));

function send(cluster: Cluster<CommandResult>, request: NamedRequest): void {
  const up = cluster.nodes.filter((node) => node.isUp);
  const node = up[Math.floor(cluster.random() * up.length)];
  if (node === undefined) return;
  const { idempotencyKey } = request;
  const payload = encodeCommand({
    kind: "commit",
    once: { idempotencyKey },
    operations: [{ kind: "increment", key: COUNTER, delta: 1n }],
  });
  const { id, life } = node;
  request.sendings.push({
    requestId: cluster.propose(id, payload, { timeoutMs: 1_500 }),
    node: id,
    life,
  });
}

/** Reads the answers; forgets the sendings that have ended. */
function hear(cluster: Cluster<CommandResult>, request: NamedRequest): void {
  request.sendings = request.sendings.filter(({ requestId, node, life }) => {
    const reply = cluster.replies.get(requestId);
    if (reply?.kind === "applied") {
      const { result } = reply;
      assert(result.kind === "committed");
      const [first] = result.results;
      assert(first?.kind === "increment");
      request.answers.push(first.value);
      if (result.replayed === true) request.replays++;
    }
    return reply === undefined && cluster.node(node).life === life;
  });
}

const FAULTS: readonly ((cluster: Cluster<CommandResult>) => void)[] = [
  (cluster) => {
    const leader = cluster.leaders()[0];
    if (leader !== undefined) cluster.crash(leader.id);
  },
  (cluster) => {
    const leader = cluster.leaders()[0];
    if (leader !== undefined) cluster.isolate(leader.id);
  },
  (cluster) => {
    const leader = cluster.leaders()[0];
    if (leader !== undefined) {
      cluster.node(leader.id).step({ kind: "transfer_leadership", target: null });
    }
  },
  (cluster) => cluster.network.heal(),
  (cluster) => cluster.network.heal(),
  startAll,
  startAll,
];

function startAll(cluster: Cluster<CommandResult>): void {
  for (const node of cluster.nodes) if (!node.isUp) cluster.start(node.id);
}

interface Outcome {
  readonly requests: readonly NamedRequest[];
  readonly leaderships: number;
}

function run(seed: number): Outcome {
  const cluster = new Cluster<CommandResult>({
    seed,
    size: 3,
    createMachine: () => new KvStateMachine(),
    // So small that the memory of keys passes through snapshots all the time.
    snapshotLogBytesMin: 400,
    network: {
      ...CALM_NETWORK,
      delayMsMin: 1,
      delayMsMax: 60,
      dropRate: 0.1,
      duplicateRate: 0.2,
    },
  });
  const requests: NamedRequest[] = [];
  const open = new Set<NamedRequest>();
  for (let round = 0; round < ROUNDS; round++) {
    if (cluster.random() < 0.25) FAULTS[Math.floor(cluster.random() * FAULTS.length)]!(cluster);
    while (open.size < CLIENTS) {
      const request: NamedRequest = {
        idempotencyKey: `request-${requests.length}`,
        sendings: [],
        answers: [],
        replays: 0,
      };
      requests.push(request);
      open.add(request);
    }
    for (const request of open) {
      hear(cluster, request);
      // An impatient client: it repeats itself while earlier sendings are still under way, and once
      // more after it was answered.
      if (request.answers.length > 1) open.delete(request);
      else send(cluster, request);
    }
    cluster.runFor(100 + cluster.random() * 400);
  }
  finish(cluster, requests);
  return { requests, leaderships: cluster.observer.sightings.leaderships };
}

/** Mends everything, repeats what was never answered, and looks at the books. */
function finish(cluster: Cluster<CommandResult>, requests: readonly NamedRequest[]): void {
  cluster.network.heal();
  cluster.network.options = CALM_NETWORK;
  startAll(cluster);
  cluster.runUntilLed();
  for (let tries = 0; requests.some(({ answers }) => answers.length === 0); tries++) {
    assert(tries < 20, "every increment is answered in the end");
    for (const request of requests) if (request.answers.length === 0) send(cluster, request);
    cluster.runFor(2_000);
    for (const request of requests) hear(cluster, request);
  }
  for (const { answers } of requests) assertEquals(new Set(answers).size, 1, "all tell the same");
  const values = requests.map(({ answers }) => answers[0]);
  assertEquals(new Set(values).size, requests.length, "no two increments came to the same");
  const counters = () =>
    cluster.nodes.map(({ machine }) => {
      assert(machine instanceof KvStateMachine);
      return new TextDecoder().decode(machine.get(COUNTER)?.value);
    });
  const applied = () => new Set(cluster.nodes.map((node) => node.status()?.appliedIndex)).size;
  cluster.runUntil("all nodes have applied the same", () => applied() === 1);
  assertEquals(counters(), cluster.nodes.map(() => `${requests.length}`), "each counts once");
}

Deno.test(
  `[system] increments retried with an idempotency key apply exactly once across leader changes, in ${SEEDS} seeds`,
  slow,
  () => {
    let replays = 0;
    let leaderships = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const outcome = run(seed);
      replays += outcome.requests.reduce((sum, request) => sum + request.replays, 0);
      leaderships += outcome.leaderships;
    }
    assert(replays > 10 * SEEDS, `only ${replays} repetitions found their answer`);
    assert(leaderships > 2 * SEEDS, `only ${leaderships} leaders`);
  },
);
