// Schedules of Deno KV in an app with three copies, each beside its member.

import { assert, assertEquals, assertGreater, assertMatch, assertRejects } from "@std/assert";
import { ClaimLostError, type Fetch } from "@raftkv/client";
import {
  type DenoKv,
  type KvCronOptions,
  type KvCronRun,
  type KvError,
  openKv,
} from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import type { Storm } from "../../../sim/nodes/storm.ts";
import { refusal } from "../../support/client/intercepted_client.ts";
import { heavy } from "../../support/heavy.ts";
import { embeddedOptionsOf, withThreeNodes } from "./three_nodes.ts";

const DAY_MS = 86_400_000;
const ROOT = ["raftkv:queue", "named", "cron:job"];
const RECORD = [...ROOT, "schedule"];
const EVERY_TEN = "*/10 * * * * *";

type Machine = NonNullable<VirtualCluster["leader"]>;

interface CopyOptions extends KvCronOptions {
  readonly handler?: (run: KvCronRun) => unknown;
}

class App {
  /** The due time of each run, in seconds since the test's first minute began. */
  readonly runs: number[] = [];
  readonly errors: unknown[] = [];
  readonly machines: readonly Machine[];
  /** The options of a program on another machine, whose date is right. */
  readonly remote: ReturnType<typeof connectOptionsOf>;
  readonly #site: VirtualCluster;
  readonly #storm: Storm;
  readonly #minuteMs: number;

  constructor(site: VirtualCluster, storm: Storm) {
    [this.#site, this.#storm, this.machines] = [site, storm, [...site.members]];
    const program = storm.operator.programFor(this.machines.map(({ url }) => url));
    this.remote = connectOptionsOf({ ...program, timeoutMs: 20_000 }, "HTTP");
    this.#minuteMs = Math.ceil(this.dateMs / 60_000) * 60_000;
  }

  get dateMs(): number {
    return this.remote.timers!.dateMs!();
  }

  secondOf(dateMs: number): number {
    return (dateMs - this.#minuteMs) / 1_000;
  }

  /** Waits until half a second after a second of the test. */
  until(second: number): Promise<void> {
    return this.#site.world.sleep(1_000 * (second + 0.5 - this.secondOf(this.dateMs)));
  }

  /** Opens the database of the copy on a machine, with that machine's date. */
  open(at: number): Promise<DenoKv> {
    const machine = this.machines[at]!;
    const options = embeddedOptionsOf(machine, this.#storm.operator, "member");
    return openKv({
      ...options,
      timers: { ...options.timers!, dateMs: () => this.dateMs + machine.clock.aheadMs },
    });
  }

  cron(kv: DenoKv, schedule: string, { handler, ...options }: CopyOptions = {}): Promise<void> {
    return kv.cron("job", schedule, (run) => {
      this.runs.push(this.secondOf(run.dueAt.getTime()));
      return handler?.(run);
    }, { onError: (error) => this.errors.push(error), ...options });
  }

  async start(at: number, schedule: string, options?: CopyOptions): Promise<DenoKv> {
    const kv = await this.open(at);
    void this.cron(kv, schedule, options);
    return kv;
  }
}

function test(name: string, script: (app: App, site: VirtualCluster) => Promise<void>): void {
  Deno.test(name, heavy, () =>
    withThreeNodes(async (site, storm) => {
      const app = new App(site, storm);
      await app.until(0);
      await script(app, site);
    }));
}

test("a new schedule begins with its next time, which runs once on three copies", async (app) => {
  for (const at of [0, 1, 2]) await app.start(at, EVERY_TEN);
  await app.until(9);
  assertEquals(app.runs, []);
  await app.until(20);
  assertEquals([app.runs, app.errors], [[10, 20], []]);
});

test("after an outage only the latest missed time runs, unless the schedule has changed", async (app) => {
  const deploys = [["*/3 * * * * *"], [" */3  * * * * * "], ["*/6 * * * * *"], [
    "*/6 * * * * *",
    "Asia/Tokyo",
  ]];
  for (const [at, [schedule, timeZone]] of deploys.entries()) {
    await app.until(12 * at);
    await using _ = await app.start(0, schedule!, timeZone ? { timeZone } : {});
    await app.until(12 * at + 1);
  }
  assertEquals(app.runs, [12]);
});

test("no time is enqueued while a run lasts or awaits its retry, and then only the latest", async (app) => {
  const handler = async () => {
    if (app.runs.length > 1) return;
    await app.until(22);
    throw new Error("Later");
  };
  for (const at of [0, 1]) await app.start(at, EVERY_TEN, { handler, backoffSchedule: [20_000] });
  await app.until(41);
  assertEquals(app.runs, [10]);
  await app.until(44);
  assertEquals([app.runs, app.errors.length], [[10, 10, 40], 1]);
});

test("copies that disagree run the times of both schedules, each once", async (app) => {
  for (const [at, schedule] of [EVERY_TEN, "*/15 * * * * *"].entries()) {
    await app.start(at, schedule);
  }
  await app.until(45);
  assertEquals(app.runs, [10, 15, 20, 30, 40, 45]);
});

test("a record in the future is reported once, and deleting it restarts the schedule", async (app) => {
  const kv = await app.open(0);
  await kv.set(RECORD, { schedule: `${EVERY_TEN} UTC`, throughMs: app.dateMs + DAY_MS });
  void app.cron(kv, EVERY_TEN);
  await app.until(30);
  await kv.delete(RECORD);
  await app.until(70);
  assertEquals([app.runs, app.errors.length], [[70], 1]);
  assertMatch(`${app.errors[0]}`, /in the future.*"cron:job"/);
});

test(
  "a copy that restarts with its clock a day ahead runs nothing early, and delays no retry",
  async (app, site) => {
    const wrong = app.machines.findIndex((each) => each !== site.leader);
    const machine = app.machines[wrong]!;
    await machine.stop();
    machine.clock.aheadMs = DAY_MS;
    site.wrongClocks.add(machine);
    machine.start();
    await site.world.until(() => Boolean(machine.run?.node));
    const handler = () => Promise.reject(new Error("Later"));
    const ahead = await app.start(wrong, EVERY_TEN, { handler, backoffSchedule: [3_000] });
    await app.until(10);
    await ahead.close();
    await app.start((wrong + 1) % 3, EVERY_TEN);
    await app.until(12);
    assertEquals(app.runs, [10]);
    await app.until(20);
    assertEquals([app.runs, app.errors.length], [[10, 10, 20], 1]);
  },
);

test("a full store is reported once, and the latest time runs when it has room again", async (app) => {
  let isFull = false;
  const fetch: Fetch = (url, init) =>
    isFull && url.includes("atomic_write")
      ? refusal("quota_exceeded")
      : app.remote.fetch!(url, init);
  void app.cron(
    await openKv({ ...app.remote, fetch, fetchOnce: fetch } as typeof app.remote),
    "*/3 * * * * *",
  );
  await app.until(1);
  isFull = true;
  await app.until(7);
  isFull = false;
  await app.until(8);
  assertEquals([app.runs, app.errors.map((error) => (error as KvError).code)], [[6], [
    "quota_exceeded",
  ]]);
});

test("a run that hangs makes its schedule overdue, which onError is told once", async (app) => {
  const kv = await app.start(0, EVERY_TEN, { handler: () => new Promise(() => {}) });
  const schedule = async () => (await kv.queueStats({ queue: "cron:job" })).schedule!;
  await app.until(48);
  assertEquals([app.errors, (await schedule()).isOverdue], [[], false]);
  await app.until(120);
  const { isOverdue, nextAt, lastRun } = await schedule();
  assertEquals([isOverdue, app.secondOf(nextAt!.getTime()), lastRun], [true, 20, null]);
  assertEquals([app.runs, app.errors.length], [[10], 1]);
  assertMatch(`${app.errors[0]}`, /job is overdue since .*:20\.000Z.*timeoutMs/);
});

test("timeoutMs ends a run that hangs, so that the next ones run, and the last shows its result", async (app) => {
  const handler = () => app.runs.length === 1 ? new Promise(() => {}) : undefined;
  const kv = await app.start(0, EVERY_TEN, { handler, timeoutMs: 2_000, backoffSchedule: [] });
  const lastRun = async () => (await kv.queueStats({ queue: "cron:job" })).schedule!.lastRun!;
  await app.until(13);
  assertMatch((await lastRun()).error!, /^TimeoutError: .* may overlap the next run/);
  await app.until(21);
  const { dueAt, error } = await lastRun();
  assertEquals([app.runs, app.secondOf(dueAt.getTime()), error], [[10, 20], 20, null]);
});

test("a paused schedule is not overdue, and runs its latest time when it resumes", async (app) => {
  const [kv] = await Promise.all([0, 1].map((at) => app.start(at, EVERY_TEN)));
  await app.until(1);
  await kv!.pauseQueue({ queue: "cron:job" });
  await app.until(65);
  const { isPaused, ready, schedule } = await kv!.queueStats({ queue: "cron:job" });
  assertEquals([isPaused, ready, schedule?.isOverdue], [true, 0, false]);
  await kv!.resumeQueue({ queue: "cron:job" });
  await app.until(66);
  assertEquals([app.runs, app.errors], [[60], []]);
});

test("runSchedule adds one run on three copies, which waits for an earlier one", async (app) => {
  const handler = () => app.until(13);
  const [kv] = await Promise.all([0, 1, 2].map((at) => app.start(at, EVERY_TEN, { handler })));
  await app.until(11);
  await Promise.all([kv!.runSchedule("job"), kv!.runSchedule("job")]);
  await app.until(21);
  assertEquals([app.runs.length, app.runs[0], app.runs[2]], [3, 10, 20]);
  assert(app.runs[1]! > 13 && app.runs[1]! < 15, `${app.runs}`);
  await assertRejects(() => kv!.runSchedule("other"), TypeError, "No program has started");
});

test("a schedule is not overdue for the times of an expression that no copy has any more", async (app) => {
  const kv = await app.start(0, "0 0 29 2 *");
  await app.until(1);
  const canary = await app.start(1, EVERY_TEN);
  await app.until(12);
  await canary.close();
  await app.until(55);
  assertEquals((await kv.queueStats({ queue: "cron:job" })).schedule?.isOverdue, false);
});

test("the signal ends a schedule after its running handler", async (app) => {
  const [kv, stop] = [await app.open(0), new AbortController()];
  const ended = app.cron(kv, "* * * * * *", { signal: stop.signal, handler: () => app.until(4) });
  await app.until(1);
  stop.abort();
  await ended;
  assertGreater(app.secondOf(app.dateMs), 4);
  const { ready, running } = await kv.queueStats({ queue: "cron:job" });
  assertEquals([app.runs, ready, running], [[1], 0, 0]);
});

test("the signal ends the last copy, whose result no majority can store", async (app) => {
  const stop = new AbortController();
  const ended = app.cron(await app.open(0), "* * * * * *", {
    signal: stop.signal,
    handler: () => app.until(4),
  });
  await app.until(1);
  for (const { run } of app.machines.slice(1)) run!.crash({ isPowerCut: false });
  stop.abort();
  assertEquals(await Promise.race([ended.then(() => "ended"), app.until(60)]), "ended");
  assert(app.errors.some((error) => error instanceof ClaimLostError));
});

test(
  "through kills and deploys, 200 due times are each enqueued once and run, and a watch misses none",
  async (app, site) => {
    const observer = await openKv(app.remote);
    const enqueued: number[] = [];
    void (async () => {
      let ready = { versionstamp: "", value: { value: new Date(0) } };
      for await (const change of observer.watchPrefix<{ value: Date }>(ROOT)) {
        assert(change.type !== "reset");
        if (change.type !== "set") continue;
        // The record sorts after the message of its write. A retry has no record beside it.
        if (change.key[3] === "ready") ready = change;
        if (change.key[3] === "schedule" && change.versionstamp === ready.versionstamp) {
          enqueued.push(app.secondOf(ready.value.value.getTime()));
        }
      }
    })();
    const options = {
      leaseMs: 1_000,
      backoffSchedule: Array(20).fill(0),
      handler: () => site.world.sleep(300),
    };
    const start = (at: number) => app.start(at, "* * * * * *", options);
    const copies = await Promise.all([0, 1, 2].map(start));
    for (let round = 0; enqueued.length < 200; round++) {
      const [at, machine] = [round % 3, app.machines[round % 3]!];
      await site.world.sleep(4_130);
      if (round % 2 === 0) machine.run!.crash({ isPowerCut: true });
      else await copies[at]!.close().then(() => machine.stop());
      await site.world.sleep(1_000);
      machine.start();
      await site.world.until(() => Boolean(machine.run?.node));
      copies[at] = await start(at);
    }
    await site.world.sleep(5_000);
    const first = enqueued.slice(0, 200);
    assertEquals(first, [...new Set(first)].sort((a, b) => a - b));
    assertEquals([...new Set(app.runs)].slice(0, 200), first);
    assertGreater(app.runs.length, new Set(app.runs).size, "No copy has died in a run");
  },
);
