import { assertEquals, assertRejects } from "@std/assert";
import { planCluster } from "../../../../cli/commands/cluster/plan.ts";
import {
  type ClusterEvent,
  ClusterFailed,
  Supervisor,
} from "../../../../cli/commands/cluster/supervisor.ts";
import { VirtualTime } from "../../../support/client/virtual_time.ts";
import { type FakeProcess, FakeSpawner } from "../../fake_process.ts";

const CRASH = { code: 139, signal: "SIGSEGV" };
const STARTED = { event: "started", url: "http://127.0.0.1:8001", recovered: 0, pid: 1 } as const;

interface Scene {
  readonly supervisor: Supervisor;
  readonly spawner: FakeSpawner;
  readonly time: VirtualTime;
  readonly events: ClusterEvent[];
}

function scene(): Scene {
  const time = new VirtualTime();
  const spawner = new FakeSpawner();
  const events: ClusterEvent[] = [];
  const supervisor = new Supervisor({
    nodes: planCluster({}).nodes,
    spawn: spawner.spawn,
    after: (delayMs, callback) => time.after(delayMs, callback),
    onEvent: (event) => void events.push(event),
  });
  supervisor.start();
  return { supervisor, spawner, time, events };
}

/** Waits in virtual time until the last spawned process is another one. */
async function restarted({ spawner, time }: Scene): Promise<FakeProcess> {
  const next = new Promise<FakeProcess>((resolve) => spawner.onSpawn = resolve);
  return await time.run(next);
}

Deno.test("every node gets a process with its own arguments", async () => {
  const { supervisor, spawner } = scene();
  assertEquals(spawner.spawned.map(({ args }) => args[args.indexOf("--id") + 1]), [
    "n1",
    "n2",
    "n3",
  ]);
  assertEquals(await supervisor.stop(), true);
  assertEquals(spawner.running, 0);
});

Deno.test("Supervisor.served resolves only after every node has reported that it started", async () => {
  const { supervisor, spawner, time } = scene();
  let hasServed = false;
  supervisor.served.then(() => hasServed = true);
  for (const process of spawner.spawned) {
    assertEquals(hasServed, false);
    process.report(STARTED);
    await time.settle();
  }
  assertEquals(hasServed, true);
  await supervisor.stop();
});

Deno.test("a crashed node is restarted with exponential backoff of up to 10 seconds", async () => {
  const all = scene();
  const { supervisor, spawner, time, events } = all;
  spawner.spawned[0]?.report(STARTED);
  await time.settle();
  const waits: number[] = [];
  let last = spawner.spawned[0];
  for (let death = 0; death < 7; death += 1) {
    const diedMs = time.nowMs();
    last?.end(CRASH);
    last = await restarted(all);
    waits.push(time.nowMs() - diedMs);
  }
  assertEquals(waits, [500, 1_000, 2_000, 4_000, 8_000, 10_000, 10_000]);
  const died = events.find((event) => event.kind === "died");
  assertEquals(died, {
    kind: "died",
    node: "n1",
    reason: "its process got SIGSEGV",
    restartMs: 500,
  });
  await supervisor.stop();
  assertEquals([spawner.running, time.pending], [0, 0]);
});

Deno.test("the restart backoff resets after a node has run for 30 seconds", async () => {
  const all = scene();
  const { supervisor, spawner, time } = all;
  spawner.spawned[0]?.report(STARTED);
  await time.settle();
  spawner.spawned[0]?.end(CRASH);
  const second = await restarted(all);
  second.report(STARTED);
  await time.settle();
  await time.run(new Promise<void>((resolve) => void time.after(30_001, resolve)));
  const diedMs = time.nowMs();
  second.end(CRASH);
  await restarted(all);
  assertEquals(time.nowMs() - diedMs, 500);
  await supervisor.stop();
});

Deno.test("a node that cannot start fails the cluster with that node's error message", async () => {
  const { supervisor, spawner } = scene();
  spawner.spawned[1]?.report({ event: "failed", message: "Cannot listen on 127.0.0.1:8002" });
  spawner.spawned[1]?.end({ code: 1, signal: null });
  await assertRejects(
    () => supervisor.failed,
    ClusterFailed,
    "Cannot start n2: Cannot listen on 127.0.0.1:8002",
  );
  await supervisor.stop();
  assertEquals([spawner.running, spawner.spawned.length], [0, 3]);
});

Deno.test("a running node that exits with a configuration error (code 2) fails the cluster instead of restarting", async () => {
  const { supervisor, spawner, time } = scene();
  spawner.spawned[0]?.report(STARTED);
  await time.settle();
  spawner.spawned[0]?.end({ code: 2, signal: null });
  await assertRejects(() => supervisor.failed, ClusterFailed, "ended with code 2");
  await supervisor.stop();
});

Deno.test("a node that exits because of damaged or mismatched data is not restarted, and the others keep running", async () => {
  for (const code of [5, 6]) {
    const { supervisor, spawner, time, events } = scene();
    spawner.spawned[0]?.report(STARTED);
    await time.settle();
    spawner.spawned[0]?.report({ event: "failed", message: "Its state differs" });
    spawner.spawned[0]?.end({ code, signal: null });
    await time.settle();
    const last = events.at(-1);
    assertEquals(last, { kind: "left_down", node: "n1", reason: "Its state differs" });
    assertEquals([spawner.spawned.length, spawner.running, time.pending], [3, 2, 0]);
    await supervisor.stop();
  }
});

Deno.test("stopping the supervisor cancels a pending restart", async () => {
  const { supervisor, spawner, time } = scene();
  spawner.spawned[0]?.report(STARTED);
  await time.settle();
  spawner.spawned[0]?.end(CRASH);
  await time.settle();
  await supervisor.stop();
  assertEquals([spawner.spawned.length, spawner.running, time.pending], [3, 0, 0]);
});

Deno.test("a node that does not stop within ten seconds is killed", async () => {
  const { supervisor, spawner, time, events } = scene();
  const [, stubborn] = spawner.spawned;
  if (stubborn !== undefined) stubborn.isObedient = false;
  assertEquals(await time.run(supervisor.stop()), false);
  assertEquals([time.nowMs(), spawner.running, time.pending], [10_000, 0, 0]);
  assertEquals(events, [{ kind: "killed", node: "n2" }]);
});

Deno.test("a node's output line that is not a report is emitted as a stray_line event", async () => {
  const { supervisor, spawner, time, events } = scene();
  spawner.spawned[0]?.complain("Fatal JavaScript out of memory");
  await time.settle();
  assertEquals(events, [{
    kind: "stray_line",
    node: "n1",
    line: "Fatal JavaScript out of memory",
  }]);
  await supervisor.stop();
});

Deno.test("the cluster fails when all of its nodes have exited permanently", async () => {
  const { supervisor, spawner } = scene();
  for (const process of spawner.spawned) {
    process.report(STARTED);
    process.end({ code: 7, signal: null });
  }
  await assertRejects(() => supervisor.failed, ClusterFailed, "No node is left");
  await supervisor.stop();
});

Deno.test("the cluster starts only if a majority of the nodes that are still members can start", async () => {
  const rows = [[[5], true], [[7], true], [[8, 8], true], [[5, 7], false], [
    [8, 5],
    false,
  ]] as const;
  for (const [codes, starts] of rows) {
    const { supervisor, spawner } = scene();
    for (const [index, process] of spawner.spawned.entries()) {
      const code = codes[index];
      if (code === undefined) process.report(STARTED);
      else process.end({ code, signal: null });
    }
    const outcome = Promise.race([supervisor.failed, supervisor.served]);
    assertEquals(await outcome.then(() => true, () => false), starts, `${codes}`);
    await supervisor.stop();
  }
});

Deno.test("the cluster fails when its nodes wait to restore with one that has exited permanently", async () => {
  const { supervisor, spawner, time, events } = scene();
  const [first, second] = spawner.spawned;
  second?.report({ event: "restore_waits", problem: "n1 restores" });
  first?.report({ event: "failed", message: "Correct --restore" });
  first?.end({ code: 5, signal: null });
  await time.settle();
  assertEquals(events.map(({ kind }) => kind), ["report", "left_down"]);
  second?.report({ event: "restore_waits", problem: "no connection to n1" });
  await assertRejects(() => supervisor.failed, ClusterFailed, "without n1: Correct RAFTKV_RESTORE");
  await supervisor.stop();
});
