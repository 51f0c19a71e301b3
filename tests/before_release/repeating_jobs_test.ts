// Very many repeating messages in an app with three copies, each beside its member, in virtual time.

import { assertEquals, assertGreater } from "@std/assert";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../sim/nodes/clients/native_client.ts";
import { embeddedOptionsOf, withThreeNodes } from "../sim/nodes/three_nodes.ts";

const JOBS = 10_000;
const REPEAT_MS = 40_000;
const CANCELLED_PER_ROUND = 99;

Deno.test("10,000 repeating jobs outlast kills and deploys, and none is claimed after its cancellation", () =>
  withThreeNodes(async ({ world, members }, { operator }) => {
    const machines = [...members];
    for (const machine of machines) {
      await machine.stop();
      machine.flags = { ...machine.flags, "quota-bytes": "64MiB" };
      machine.start();
      await world.sleep(5_000);
    }
    const program = { ...operator.programFor(machines.map(({ url }) => url)), timeoutMs: 60_000 };
    const admin = await openKv(connectOptionsOf(program, "WebSocket"));
    for (let first = 0; first < JOBS; first += 100) {
      const write = admin.atomic();
      for (let job = first; job < first + 100; job++) {
        write.enqueue(job, {
          messageId: `${job}`,
          repeatMs: REPEAT_MS,
          delay: job * REPEAT_MS / JOBS,
        });
      }
      await write.commit();
    }
    const [lastRunMs, cancelledAt] = [new Map<number, number>(), new Map<number, string>()];
    const claimedAt = new Map<number, string>();
    void (async () => {
      for await (
        const change of admin.watchPrefix<{ value: number }>(["raftkv:queue", "running+ids"])
      ) {
        if (change.type === "reset") throw new Error("The watch has missed claims");
        if (change.type === "set") claimedAt.set(change.value.value, change.versionstamp);
      }
    })();
    const start = async (at: number): Promise<DenoKv> => {
      const kv = await openKv(embeddedOptionsOf(machines[at]!, operator));
      void kv.listenQueue(async (job: number, { attempt }) => {
        lastRunMs.set(job, world.nowMs);
        await world.sleep(300);
        if (job % 50 === 0 && attempt < 3) throw new Error("Down");
      }, { leaseMs: 2_000, onError() {} });
      return kv;
    };
    const copies = await Promise.all([0, 1, 2].map(start));
    for (let round = 0; round < 12; round++) {
      const [at, machine] = [round % 3, machines[round % 3]!];
      await world.sleep(4_130);
      const jobs = [...lastRunMs].sort(([, one], [, other]) => other - one).map(([job]) => job)
        .filter((job) => !cancelledAt.has(job)).slice(0, CANCELLED_PER_ROUND);
      if (round % 2 === 0) machine.run!.crash({ isPowerCut: true });
      else await copies[at]!.close().then(() => machine.stop());
      await Promise.all(jobs.map(async (job) => {
        cancelledAt.set(job, (await admin.cancelMessage(`${job}`)).versionstamp);
      }));
      machine.start();
      await world.until(() => Boolean(machine.run?.node));
      copies[at] = await start(at);
    }
    const calmMs = world.nowMs;
    await world.sleep(REPEAT_MS + 20_000);
    const wrong = Array.from({ length: JOBS }, (_, job) => job).filter((job) =>
      cancelledAt.has(job)
        ? claimedAt.get(job)! > cancelledAt.get(job)!
        : !(lastRunMs.get(job)! > calmMs)
    );
    assertEquals([wrong, claimedAt.size], [[], JOBS]);
    assertGreater(cancelledAt.size, 1_000);
    const { ready, delayed, running, failed } = await admin.queueStats();
    assertEquals([ready + delayed + running, failed], [JOBS - cancelledAt.size, 0]);
  }));
