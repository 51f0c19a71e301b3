// Reads, locks and elections of etcd's API at a follower that is cut off from two other nodes.

import { assertEquals, assertRejects } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { startSteady, STEADY } from "../steady_cluster.ts";
import { GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const text = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes);
const QUEUE = { key: "q/", rangeEnd: "q0" };
const BOTH_WAYS = (from: string, to: string) => from === "n1" || to === "n1";

/** Three nodes, a client of the follower n1, and one of the others. */
async function startCluster() {
  await using owned = new AsyncDisposableStack();
  const site = owned.use(new InProcessCluster(STEADY));
  const links = site.interceptLinks();
  await startSteady(site);
  const [cutOff, other] = ["n1", "n2"].map((id) => owned.use(new GrpcClient(site.url(id))));
  const grant = async () => (await other!.call("leaseGrant", { ttl: 600 })).id;
  /** Returns the leases in the queue, as n1 has it. */
  const queued = async () =>
    (await cutOff!.call("range", { ...QUEUE, serializable: true })).kvs.map(({ lease }) => lease);
  const started = owned.move();
  return {
    links,
    cutOff: cutOff!,
    other: other!,
    grant,
    queued,
    untilQueued: (count: number) =>
      until(`${count} contenders`, async () => (await queued()).length === count),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

Deno.test(
  "a partitioned follower serves only serializable reads from local state; other reads wait for the leader",
  heavy,
  async () => {
    await using cluster = await startCluster();
    const { links, cutOff, other } = cluster;
    const id = await cluster.grant();
    await cutOff.call("put", { key: "k", value: "old" });
    links.hold(BOTH_WAYS);
    await other.call("put", { key: "k", value: "new" });
    await other.call("leaseRevoke", { id });
    const range = cutOff.call("range", { key: "k" });
    const txn = cutOff.call("txn", { success: [{ requestRange: { key: "k" } }] });
    const lease = cutOff.call("leaseTimeToLive", { id });
    const local = await cutOff.call("range", { key: "k", serializable: true });
    links.release();
    const ranges = [local, await range, (await txn).responses[0]!.responseRange!];
    assertEquals(ranges.map(({ kvs }) => text(kvs[0]!.value)), ["old", "new", "new"]);
    assertEquals((await lease).ttl, -1);
  },
);

Deno.test(
  "a partitioned follower does not grant a lock whose lease was revoked on the majority side",
  heavy,
  async () => {
    await using cluster = await startCluster();
    const { links, cutOff, other, grant } = cluster;
    const { key } = await other.call("lock", { name: "q", lease: await grant() });
    const id = await grant();
    const waiting = cutOff.call("lock", { name: "q", lease: id });
    await cluster.untilQueued(2);
    // Its contender has its response, and n1 learns that it is first, but not that it has lost its lease.
    await cutOff.call("put", { key: "k" });
    links.hold((from) => from === "n1");
    await other.call("unlock", { key });
    await other.call("put", { key: "k" });
    await cluster.untilQueued(1);
    links.hold(BOTH_WAYS);
    await other.call("leaseRevoke", { id });
    await other.call("lock", { name: "q", lease: await grant() });
    links.release();
    await assertRejects(() => waiting, Error, "expired");
  },
);

for (const method of ["lock", "campaign"] as const) {
  Deno.test(
    `canceling a ${method} call on a partitioned node keeps the key that a retry has won through another node`,
    heavy,
    async () => {
      await using cluster = await startCluster();
      const { links, cutOff, other, grant } = cluster;
      const [first, lease] = [await grant(), await grant()];
      await other.call(method, { name: "q", lease: first });
      const abandoned = cutOff.open(method).send({ name: "q", lease }).end();
      await cluster.untilQueued(2);
      await cutOff.call("put", { key: "k" });
      links.hold(BOTH_WAYS);
      abandoned.stream.close(8);
      await other.call("leaseRevoke", { id: first });
      await other.call(method, { name: "q", lease });
      await cluster.queued();
      links.release();
      // n1 forwards this write after its deletion.
      await cutOff.call("put", { key: "k" });
      assertEquals(await cluster.queued(), [lease]);
    },
  );
}

Deno.test(
  "canceling a repeated Lock call at another node does not release the lock that the lease already holds",
  heavy,
  async () => {
    await using cluster = await startCluster();
    const { links, cutOff, other } = cluster;
    const lease = await cluster.grant();
    await other.call("lock", { name: "q", lease });
    // n1 forwards the call's first write, and gets the result only after its client has left.
    links.hold((_, to) => to === "n1");
    const again = cutOff.open("lock").send({ name: "q", lease }).end();
    await cluster.queued();
    again.stream.close(8);
    await cluster.queued();
    links.release();
    for (let writes = 0; writes < 4; writes++) await cutOff.call("put", { key: "k" });
    assertEquals(await cluster.queued(), [lease]);
  },
);

Deno.test(
  "canceling two waiting Lock calls with the same lease removes their shared key from the queue",
  heavy,
  async () => {
    await using cluster = await startCluster();
    const { cutOff, other, grant } = cluster;
    await other.call("lock", { name: "q", lease: await grant() });
    const request = { name: "q", lease: await grant() };
    const earlier = cutOff.open("lock").send(request).end();
    await cluster.untilQueued(2);
    const later = other.open("lock").send(request).end();
    await until("the later call to take the key over", async () => {
      return (await other.call("range", QUEUE)).kvs.some(({ version }) => version === 2);
    });
    for (const { stream } of [earlier, later]) stream.close(8);
    await cluster.untilQueued(1);
  },
);
