// I90: When one program floods the cluster with writes, other programs keep their leases, and the
// term does not change. `run.ts` checks this at the end of some runs. It slows the processors down,
// and sends about twice the writes that the nodes can serve.
//
// I20, I21: Acknowledged writes of the flood take effect, and those reported as not applied do not.
// All go to one key, so the version of that key counts the writes that took effect.
//
// A violation:
// 1. Six programs hold leases, and another floods the nodes with writes.
// 2. The nodes serve requests in the order of arrival, so the renewals wait behind the flood.
// 3. A lease expires, which breaks I90.
//
// Exceptions:
// - The writes of the flood itself may fail. One with an unknown outcome may or may not take
//   effect.

import { connect } from "@raftkv/client";
import { EtcdClient } from "../clients/etcd_client.ts";
import { connectOptionsOf } from "../clients/native_client.ts";
import { Failure } from "../clients/store_client.ts";
import { type Operator, resultOrFailure } from "../operator/operator.ts";
import { Process } from "../world/process.ts";
import { REQUEST_TIMEOUT_MS, WRITTEN_PREFIX } from "./requests.ts";

/**
 * The simulated CPU time between two readings of a node's clock during the flood. A request then
 * takes about 2 ms, some 25 times as long as usual.
 */
const CPU_PER_CLOCK_READ_MS = 0.25;
/**
 * The rate of the flood of writes. It is about twice what three nodes can serve at
 * `CPU_PER_CLOCK_READ_MS`.
 */
const WRITES_PER_SECOND = 1_700;
const FLOOD_MS = 8_000;
const CONNECTIONS_PER_NODE = 10;
const FLOOD_CLIENT_ADDRESS = "10.3.0.2";
const LEASE_HOLDER_COUNT = 6;
const TTL_SECONDS = 8;
const KEY = `${WRITTEN_PREFIX}flood`;

/** The number of the flood's writes with each outcome. */
interface FloodOutcomes {
  applied: number;
  not_applied: number;
  unknown: number;
}

/**
 * Overloads a healthy cluster with writes. Checks that no lease is lost, that the term does not
 * change, and that the reported outcomes of the writes are true (I90).
 */
export async function floodAndCheckStability(operator: Operator): Promise<FloodOutcomes> {
  const { site, site: { world, store, plan } } = operator;
  const members = [...site.members];
  const urls = members.map(({ url }) => url);
  await using holders = new AsyncDisposableStack();
  const leases = await Promise.all(Array.from({ length: LEASE_HOLDER_COUNT }, (_, at) => {
    const options = operator.programFor([urls[at % urls.length]!], 2 * REQUEST_TIMEOUT_MS);
    const kv = connect(
      connectOptionsOf(options, at < LEASE_HOLDER_COUNT / 2 ? "HTTP" : "WebSocket"),
    );
    return holders.use(kv).lease({ ttl: TTL_SECONDS });
  }));
  const { term } = store;
  for (const machine of members) machine.slowDown(CPU_PER_CLOCK_READ_MS / plan.workMs);
  const outcomes = await sendWriteFlood(operator, urls);
  for (const machine of members) machine.slowDown(1);
  const lost = leases.filter(({ signal }) => signal.aborted).length;
  if (lost > 0 || store.term !== term) {
    world.fail("flood", `${lost} leases were lost, and ${store.term - term} terms have passed`);
  }
  await checkAppliedFloodWriteCount(operator, outcomes);
  if (outcomes.not_applied + outcomes.unknown > 0) world.hit("a flood of writes costs no lease");
  return outcomes;
}

async function sendWriteFlood(operator: Operator, urls: readonly string[]): Promise<FloodOutcomes> {
  const { world } = operator.site;
  const prng = world.prngFor("flood");
  const process = new Process(world, FLOOD_CLIENT_ADDRESS);
  const clients = urls.flatMap((url) =>
    Array.from(
      { length: CONNECTIONS_PER_NODE },
      () => new EtcdClient({ ...operator.programFor([url], REQUEST_TIMEOUT_MS), process }),
    )
  );
  const outcomes = { applied: 0, not_applied: 0, unknown: 0 };
  const writes: Promise<unknown>[] = [];
  for (const endMs = world.nowMs + FLOOD_MS; world.nowMs < endMs;) {
    const write = resultOrFailure(prng.pick(clients)!.put(KEY, 1));
    writes.push(write.then((end) => outcomes[end instanceof Failure ? end.outcome : "applied"]++));
    await world.sleep(prng.waitMs(1_000 / WRITES_PER_SECOND));
  }
  await Promise.all(writes);
  process.kill({ isPowerCut: false });
  return outcomes;
}

async function checkAppliedFloodWriteCount(
  operator: Operator,
  { applied, unknown }: FloodOutcomes,
): Promise<void> {
  const { world, leader } = operator.site;
  const times = (await operator.curl(leader!, 60_000).get(KEY))?.version ?? 0;
  const told =
    `${applied} writes of the flood succeeded, ${unknown} are unknown, and ${times} took effect`;
  if (times < applied) world.fail("acknowledged", told);
  if (times > applied + unknown) world.fail("phantom", told);
}
