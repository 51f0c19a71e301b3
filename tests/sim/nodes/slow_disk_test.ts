// Real nodes on virtual disks that are slow, or hang.

import {
  assert,
  assertAlmostEquals,
  assertEquals,
  assertGreater,
  assertLess,
  assertMatch,
  assertRejects,
} from "@std/assert";
import { connect } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { ATOMIC_WRITE_OUTPUT, STATUS } from "@raftkv/core/kv-connect";
import { openKv } from "@raftkv/denokv";
import { EtcdClient } from "../../../sim/nodes/clients/etcd_client.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { sendRequests, WRITTEN_PREFIX } from "../../../sim/nodes/liveness/requests.ts";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import { wipeAndRestart } from "../../../sim/nodes/operator/repair.ts";
import { DATA_DIRECTORY, type Machine } from "../../../sim/nodes/site/machine.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { STAGED_SNAPSHOT_NAME } from "../../../storage/snapshot/snapshot_header.ts";
import { followersOf, metricOf, probesOf, problemsOf, troublesOf } from "./symptoms.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

const USUAL_SIZES = { segmentBytes: LIMITS.segmentBytesMax, snapshotLogBytes: 2 ** 24 };
const { signal } = new AbortController();

function setSyncs(machines: Iterable<Machine>, syncMs: number): void {
  for (const { drive } of machines) drive.syncMs = syncMs;
}

/** Lets every operation of all disks take this time, and waits for the election that follows. */
async function turnSlow(operator: Operator, extraMs: number): Promise<void> {
  const { members, leader } = operator.site;
  for (const { drive } of members) drive.extraMs = extraMs;
  await operator.curl(leader!, 60_000).put("slow", 1);
}

for (const joiners of [0, 2]) {
  Deno.test(
    `fsyncs of 1.5 s cause one election and then fail no request, with ${joiners} followers`,
    heavy,
    () =>
      withThreeNodes(async ({ members, store }, { operator }) => {
        const { term } = store;
        await turnSlow(operator, 1_500);
        const { failures } = await sendRequests(operator, {
          machines: [...members],
          durationMs: 20_000,
        });
        assertEquals([failures, store.term], [[], term + 1]);
      }, { ...USUAL_SIZES, joiners }),
  );

  // [E-20]
  Deno.test(
    `a lease of 5 s does not expire while all the already slow disks hang, with ${joiners} followers`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        await turnSlow(operator, 1_200);
        const { members, leader, store, store: { term } } = site;
        const curl = operator.curl(leader!, 10_000);
        await curl.request("PUT", "/v1/kv/leased?ttl=5", { value: 1 });
        setSyncs(members, Infinity);
        await sendRequests(operator, { machines: [...members], durationMs: 25_000 });
        setSyncs(members, 1);
        for (const { drive } of members) drive.clearFaults();
        await curl.put("after", 1);
        assertEquals([(await curl.get("leased"))?.value, store.term - term], [1, 1]);
        assert(troublesOf(leader!).has("stalled_disk"));
      }, { ...USUAL_SIZES, joiners }),
  );
}

Deno.test(
  "a requested leadership transfer succeeds while all fsyncs take 1.2 s",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      await turnSlow(operator, 1_200);
      const former = site.leader!;
      const [target] = followersOf(site);
      const requests = sendRequests(operator, { machines: [former], durationMs: 10_000 });
      await site.world.sleep(5_000);
      await operator.curl(former, 20_000).request("POST", "/cluster/leader", {
        member: target!.nodeId,
      });
      await requests;
      assertEquals([site.leader === target, troublesOf(former).has("transfer")], [true, true]);
    }, USUAL_SIZES),
);

Deno.test("a KV Connect atomic_write succeeds while each disk operation takes over two seconds", () =>
  withThreeNodes(async ({ leader }, { operator }) => {
    leader!.drive.extraMs = 2_200;
    // An empty message is a write without checks or mutations.
    const init = { method: "POST", body: "" };
    const response = await operator.curl(leader!, 30_000).fetch("/deno/data/atomic_write", init);
    assertEquals(ATOMIC_WRITE_OUTPUT.decode(await response.bytes()).status, STATUS.success);
  }, { ...USUAL_SIZES, joiners: 0 }));

Deno.test("a KV Connect atomic_write on a hung disk fails at its timeout", () =>
  withThreeNodes(async ({ leader, world }, { operator }) => {
    leader!.drive.extraMs = Infinity;
    const startMs = world.nowMs;
    const init = { method: "POST", body: "" };
    const write = async () =>
      (await operator.curl(leader!, 500).fetch("/deno/data/atomic_write", init)).bytes();
    await assertRejects(write);
    assertAlmostEquals(world.nowMs - startMs, 500, 100);
  }, { ...USUAL_SIZES, joiners: 0 }));

Deno.test(
  "a member that lost its data becomes a voter again under writes while all fsyncs take 1.2 s",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const lost = followersOf(site)[0]!;
      setSyncs(site.members, 1_200);
      void sendRequests(storm.operator, { machines: [site.leader!], durationMs: Infinity });
      await storm.finish("healing", async (job) => {
        await wipeAndRestart(job, lost);
        await job.until("its vote", () => !!lost.configuration?.voters.includes(lost.nodeId!));
      });
    }, USUAL_SIZES),
);

Deno.test(
  "a follower with a hung disk does not queue a disk write for every resent snapshot chunk",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { drive, run } = followersOf(site)[0]!;
      drive.extraMs = Infinity;
      await sendRequests(operator, { machines: [site.leader!], durationMs: 30_000 });
      await site.world.sleep(60_000);
      assertMatch((await problemsOf(operator)).join(), /has stopped advancing/);
      let createdFiles = 0;
      drive.clearFaults();
      drive.fails = (kind) => {
        if (kind === "create") createdFiles++;
        return false;
      };
      await site.world.sleep(10_000);
      assertGreater(run!.installs, 0);
      // Each copy of the first chunk would begin a file.
      assertLess(createdFiles, 12);
    }, { snapshotLogBytes: 2_000 }),
);

Deno.test(
  "/readyz and /health report disk_stalled when the disk hangs during a snapshot install",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const follower = followersOf(site)[0]!;
      await follower.stop();
      await sendRequests(operator, { machines: [site.leader!], durationMs: 10_000 });
      follower.drive.onChange = () => {
        if (follower.drive.files.fileNames(DATA_DIRECTORY).includes(STAGED_SNAPSHOT_NAME)) {
          setSyncs([follower], Infinity);
        }
      };
      follower.start();
      await site.world.sleep(10_000);
      assertEquals(await probesOf(operator, follower), ["ok", "disk_stalled", "disk_stalled"]);
    }, { snapshotLogBytes: 2_000 }),
);

for (const role of ["follower", "leader"]) {
  Deno.test(
    `watches and lock waits fail over or end when the disk of their ${role} hangs`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        const { world, members } = site;
        const [follower, sound] = followersOf(site) as [Machine, Machine];
        const sick = role === "leader" ? site.leader! : follower;
        const ends = startPinnedCalls(operator, sick);
        const seen = await startRoamingWatches(operator, sick);
        sick.drive.extraMs = Infinity;
        const { failures } = await sendRequests(operator, {
          machines: [sound],
          durationMs: 20_000,
        });
        const options = connectOptionsOf(operator.programFor([sound.url]));
        await (await openKv(options)).set(["last"], 1);
        await operator.curl(sound).put("last", 1);
        await world.sleep(1_000);
        assertEquals([failures, seen], [[], new Set(["HTTP", "WebSocket", "Deno KV"])]);
        // A follower applies the entries that it has in memory until the leader's window is full. The
        // watch ends at the first bookmark that is due after its last event, ten seconds later.
        await world.until(() => "HTTP watch" in ends, 10_000);
        assertEquals(ends, {
          "HTTP watch": "ended",
          "strict watch": "no_leader",
          "strict lock": "no_leader",
        });
        assertEquals(await probesOf(operator, sick), ["ok", "disk_stalled", "disk_stalled"]);
        assertEquals(troublesOf(sick).has("slow_disk"), role === "leader");

        sick.drive.clearFaults();
        await world.sleep(5_000);
        for (const machine of members) {
          assertEquals(await probesOf(operator, machine), ["ok", "ok", "ok"]);
        }
      }),
  );
}

Deno.test(
  "watches fail over to a distant healthy node instead of alternating between two near nodes with hung disks",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const sick = followersOf(site).slice(0, 2);
      const seen = await startRoamingWatches(operator, sick[0]!);
      for (const machine of site.members) {
        if (sick.includes(machine)) machine.drive.extraMs = Infinity;
        else site.network.delaysMs.set(machine.address, 30);
      }
      await sendRequests(operator, { machines: [site.leader!], durationMs: 15_000 });
      await operator.curl(site.leader!).put("last", 1);
      await site.world.until(() => seen.size === 2, 30_000);
      assertEquals(seen, new Set(["HTTP", "WebSocket"]));
    }, { founders: 5, joiners: 0 }),
);

Deno.test(
  "a follower with a hung disk still forwards lease renewals from HTTP, WebSocket and etcd clients",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const sick = followersOf(site)[0]!;
      const program = operator.programFor([sick.url]);
      const held = await Promise.all(
        (["HTTP", "WebSocket"] as const).map((transport) =>
          connect(connectOptionsOf(program, transport)).lease({ ttl: 5 })
        ),
      );
      sick.drive.extraMs = Infinity;
      const curl = operator.curl(site.leader!);
      const { lease } = await curl.request<{ lease: number }>("POST", "/v1/leases", { ttl: 5 });
      const etcd = new EtcdClient(program, { requiresLeader: true });
      for (let count = 0; count < 15; count++) {
        await site.world.sleep(2_000);
        assertEquals(await etcd.renew(lease, signal), 5);
      }
      assertEquals(held.map(({ signal }) => signal.aborted), [false, false]);
    }),
);

/** Starts calls that know one node. Returns how those have ended that have. */
function startPinnedCalls(operator: Operator, machine: Machine): Record<string, string> {
  const { world } = operator.site;
  const program = operator.programFor([machine.url], 600_000);
  const patient = new EtcdClient(program);
  const strict = new EtcdClient(program, { requiresLeader: true });
  const lock = (client: EtcdClient) =>
    client.withLock({ ttl: 600, timeoutMs: 600_000 }, () => world.sleep(600_000));
  const calls = {
    "HTTP watch": Array.fromAsync(operator.curl(machine).watch(WRITTEN_PREFIX, signal)),
    "patient watch": Array.fromAsync(patient.watch(WRITTEN_PREFIX, signal)),
    "strict watch": Array.fromAsync(strict.watch(WRITTEN_PREFIX, signal)),
    "holder": lock(patient),
    "patient lock": world.sleep(500).then(() => lock(patient)),
    "strict lock": world.sleep(500).then(() => lock(strict)),
  };
  const ends: Record<string, string> = {};
  for (const [name, call] of Object.entries(calls)) {
    call.then(() => ends[name] = "ended", ({ code }) => ends[name] = code);
  }
  return ends;
}

/** Starts watches of the key `last` that know all nodes, at one of them. Returns those that have seen it. */
async function startRoamingWatches(operator: Operator, home: Machine): Promise<Set<string>> {
  const { world, members } = operator.site;
  const process = new Process(world, "10.1.0.1");
  const program = { ...operator.programFor(Array.from(members, ({ url }) => url)), process };
  const seen = new Set<string>();
  process.mayDial = (to) => to === home.address;
  for (const transport of ["HTTP", "WebSocket"] as const) {
    const kv = connect(connectOptionsOf(program, transport));
    world.spawn(async () => {
      for await (const _ of kv.watch({ key: "last" })) seen.add(transport);
    });
  }
  const denoKv = await openKv(connectOptionsOf(program));
  world.spawn(async () => {
    for await (const [{ value }] of denoKv.watch([["last"]])) if (value === 1) seen.add("Deno KV");
  });
  await world.sleep(2_000);
  process.mayDial = () => true;
  return seen;
}

Deno.test(
  "health, metrics and logs name two hung disks, and the leader still serves reads",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const followers = followersOf(site);
      for (const { drive } of followers) drive.extraMs = Infinity;
      const { failures } = await sendRequests(operator, { machines: [leader], durationMs: 5_000 });
      for (const failure of failures) assertMatch(failure, /^A put/);
      assertEquals(
        await problemsOf(operator),
        [
          `critical: Entries wait at the leader ${leader.nodeId}, and none has been committed for N s.`,
          ...followers.flatMap(({ nodeId }) => [
            `warning: The disk of ${nodeId} has not finished a sync for N s.`,
            `warning: ${nodeId} has stopped advancing: it has stored no entry for N s.`,
          ]),
        ].sort(),
      );
      assertEquals(await probesOf(operator, leader), ["ok", "ok", "no_commits"]);
      assertEquals(troublesOf(leader), new Set(["commit", "follower"]));
      assertGreater(await metricOf(operator, leader, "raftkv_server_commit_pending_seconds"), 5);
      for (const follower of followers) {
        const stalled = `raftkv_network_peer_stalled_seconds{peer="${follower.nodeId}"}`;
        assertGreater(await metricOf(operator, leader, stalled), 5);
        assertGreater(await metricOf(operator, follower, "raftkv_disk_sync_pending_seconds"), 5);
        assertEquals(troublesOf(follower), new Set(["sync"]));
      }

      site.endFaults();
      await site.world.sleep(3_000);
      assertEquals(await problemsOf(operator), []);
    }),
);

Deno.test(
  "a healthy cluster reports no stall while idle, busy or taking snapshots",
  heavy,
  () =>
    withThreeNodes(async ({ world, members, leader }, { operator }) => {
      await world.sleep(10_000);
      const requests = sendRequests(operator, { machines: [...members], durationMs: 10_000 });
      await world.sleep(9_000);
      assertEquals(await problemsOf(operator), []);
      await requests;
      assertGreater(leader!.run!.status!.snapshotIndex, 0);
      assertEquals([...members].flatMap(({ run }) => run!.problemEvents), []);
    }, { snapshotLogBytes: 2_000 }),
);

Deno.test(
  "followers serve reads and are ready while a round trip to the leader takes 300 ms",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const machines = followersOf(site);
      site.network.delaysMs.set(site.leader!.address, 145);
      const requests = sendRequests(operator, { machines, durationMs: 10_000 });
      for (let count = 0; count < 10; count++) {
        assertEquals(await probesOf(operator, machines[0]!), ["ok", "ok", "ok"]);
      }
      assertEquals((await requests).failures, []);
    }),
);
