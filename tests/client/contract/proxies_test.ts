// The contract behind each proxy of deploy/, while the proxy still reaches a node that its peers do not.

import { assert, assertEquals } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import { PROXIES, type Proxy, untilServing } from "../../deploy/proxies.ts";
import { foundStore, withTls } from "../../server/membership/volumes.ts";
import {
  electionTimeout,
  IDS,
  InProcessCluster,
} from "../../support/harness/in_process_cluster.ts";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";
import { needs } from "../../support/needs.ts";
import { ALL_PASSED, runCases, type RunOptions } from "./everywhere.ts";
import { FreezingRelay } from "./freezing_relay.ts";

/** Long enough for a busy machine, and short enough that a node soon misses its leader. */
const TIMEOUTS = electionTimeout(1_500, 2_000);
/** The test waits for a renewal, which is due after a third of this. */
const TTL_SECONDS = 30;

/** Three nodes, and the way to them through a proxy. */
interface Front extends RunOptions {
  readonly site: InProcessCluster;
  /** Cuts a node off from its peers. If the front freezes, the proxy hears no more of it either. */
  readonly fail: (id: string) => void;
}

async function startFront(
  owned: AsyncDisposableStack,
  { proxy, freezes = false }: { readonly proxy: Proxy; readonly freezes?: boolean },
): Promise<Front> {
  const [port, vacantPort, ...relayPorts] = owned.use(new Ports()).numbers;
  const site = owned.use(new InProcessCluster(withTls(TIMEOUTS)));
  const links = site.interceptLinks();
  await foundStore(site, "greeting", IDS);
  const portOf = (id: string) => freezes ? relayPorts[IDS.indexOf(id)]! : site.port(id);
  const relayOf = (id: string) => new FreezingRelay({ from: portOf(id), to: site.port(id) });
  const relays = freezes ? IDS.map((id) => owned.use(relayOf(id))) : [];
  const [url, ca] = [`https://localhost:${port}${proxy.path}`, site.read("ca.crt")];
  await untilServing(owned.use(proxy.start({ site, port: portOf }, port!)), { url, ca });
  return {
    site,
    client: { endpoints: [url], discover: false, token: site.root, tls: { ca } },
    vacantUrl: `https://127.0.0.1:${vacantPort}`,
    fail(id) {
      links.hold((from, to) => from === id || to === id);
      relays[IDS.indexOf(id)]?.freeze();
    },
  };
}

/** Returns a client of one node that does not pass the proxy. */
function direct({ site, client }: Front, id: string): ConnectedClient {
  return connect({ ...client, endpoints: [site.url(id)], timeoutMs: 60_000 });
}

/** Returns the node that has all three watches of a token, and gets its requests. */
function nodeServing(front: Front, tokenName: string): Promise<string> {
  return until("one node to have all watches", async () => {
    for (const id of IDS) {
      await using node = direct(front, id);
      const load = (await node.clients()).clients.find(({ name }) => name === tokenName);
      if (load?.watches === 3 && load.requestsPerSecond > 0) return id;
    }
  });
}

/** Cuts a node off as a follower, so that the others keep their leader and the times of their leases. */
async function cutOff(front: Front, { id, other }: { id: string; other: ConnectedClient }) {
  if ((await other.leader()).id === id) await other.moveLeader();
  front.fail(id);
  await using node = direct(front, id);
  await until(`${id} to miss its leader`, async () => (await node.health()).leaderId === null);
}

/** Increments a key again and again. `stop` returns the number of writes, or rejects if one failed. */
function keepWriting(kv: ConnectedClient, key: string): { stop(): Promise<number> } {
  let isStopped = false;
  const writing = (async () => {
    for (let count = 1;; count++) {
      const isLast = isStopped;
      await kv.increment(key);
      if (isLast) return count;
    }
  })();
  writing.catch(() => {});
  return { stop: () => (isStopped = true, writing) };
}

/** Waits until the time that is left to a lease grows. Fails if the lease ends first. */
async function untilRenewed(kv: ConnectedClient, lease: string): Promise<void> {
  let leastSeconds = Infinity;
  const outcome = await until("a renewal", async () => {
    const time = await kv.leaseTime(lease);
    if (time === null) return "ended";
    leastSeconds = Math.min(leastSeconds, time.ttl);
    return time.ttl > leastSeconds && "renewed";
  });
  assertEquals(outcome, "renewed");
}

async function leaveFailingNode(front: Front): Promise<void> {
  await using root = direct(front, "n1");
  const { token } = await root.auth.createToken("app", { roles: ["root"] });
  await using kv = connect({ ...front.client, token, timeoutMs: 60_000 });
  const events = kv.watch({ key: "shop/flag", initial: true });
  await events.next();
  let watched: unknown;
  events.next().then(
    ({ value }) => watched = value?.type === "put" && value.entry.value,
    (error) => watched = error,
  );
  const mirror = await kv.mirror("shop/");
  const { key } = await kv.register("services/app", "here", { ttl: TTL_SECONDS });
  const listed = await root.get(key);
  assert(listed?.lease !== undefined);
  const writer = keepWriting(kv, "count");

  const id = await nodeServing(front, "app");
  await using other = direct(front, IDS.find((each) => each !== id)!);
  await cutOff(front, { id, other });
  await other.put("shop/flag", "new");

  assertEquals(await writer.stop(), (await other.get("count"))?.value);
  await until("the change in the mirror", () => mirror.get("flag") === "new");
  assertEquals(await until("the change in the watch", () => watched), "new");
  await untilRenewed(other, listed.lease);
  assertEquals((await other.get(key))?.modRevision, listed.modRevision, "it was never unlisted");
  await other.delete(key);
  await until("the registration to notice a deletion", () => other.get(key));
}

for (const [name, proxy] of Object.entries(PROXIES)) {
  Deno.test(
    `[system] the client contract suite passes behind ${name} while one node is partitioned from its peers`,
    needs(proxy.program),
    async (t) => {
      await using owned = new AsyncDisposableStack();
      const front = await startFront(owned, { proxy });
      const hasMoved = await t.step(
        "a client's writes, watch, mirror and registration fail over from the partitioned node",
        () => leaveFailingNode(front),
      );
      // Otherwise each case might wait until its time is over.
      if (!hasMoved) return;
      await t.step("all cases pass", async () => {
        assertEquals(await Array.fromAsync(runCases(front)), ALL_PASSED);
      });
    },
  );
}

Deno.test(
  "[system] a client behind HAProxy fails over from a frozen node",
  needs("haproxy"),
  async () => {
    await using owned = new AsyncDisposableStack();
    await leaveFailingNode(await startFront(owned, { proxy: PROXIES.HAProxy!, freezes: true }));
  },
);
