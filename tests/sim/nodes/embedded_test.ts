// Programs in the processes of their nodes, whose calls take no connection.

import { assertEquals, assertGreaterOrEqual, assertLess, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { directChannel } from "@raftkv/client/direct";
import { type KvU64, openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { heavy } from "../../support/heavy.ts";
import { embeddedOptionsOf, OWN_NODE_TRANSPORTS, withThreeNodes } from "./three_nodes.ts";

const ROUNDS = 20;
const ROUND_TRIP_MS = 20;
const LONG_VALUE = "x".repeat(5_000);

Deno.test(
  "in-process writes apply exactly once and in-process reads see them, across a leader crash",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      let acknowledged = 0;
      let served = 0;
      const followers = [...site.members].filter((member) => member !== leader);
      const programs = await Promise.all(followers.map(async ({ run, url }) => {
        const program = { ...operator.programFor([url]), process: run!.process, timeoutMs: 20_000 };
        const optionsOfHandle = () => {
          const send = run!.node!.api.openSession!();
          const direct = directChannel((request, respond) => {
            served++;
            send(request, respond);
          });
          return { ...connectOptionsOf(program), direct };
        };
        const [kv, database] = [connect(optionsOfHandle()), await openKv(optionsOfHandle())];
        const counts = async () => [
          Number((await kv.get("n"))!.value),
          Number((await database.get<KvU64>(["n"])).value!.value),
        ];
        await kv.put("long", LONG_VALUE);
        for (let round = 0; round < ROUNDS; round++) {
          await Promise.all([kv.increment("n"), database.atomic().sum(["n"], 1n).commit()]);
          const least = ++acknowledged;
          if (least === ROUNDS) leader.run!.crash({ isPowerCut: true });
          assertGreaterOrEqual(Math.min(...await counts()), least);
          assertEquals((await kv.get("long"))?.value, LONG_VALUE);
        }
        return counts;
      }));
      for (const counts of programs) assertEquals(await counts(), [2 * ROUNDS, 2 * ROUNDS]);
      assertGreaterOrEqual(served, 8 * ROUNDS);
    }),
);

for (const way of OWN_NODE_TRANSPORTS) {
  for (const role of ["leader", "follower"]) {
    Deno.test(
      `${way}: writes on a slow ${role} keep their order and are committed in batches`,
      heavy,
      () =>
        withThreeNodes(async (site, { operator }) => {
          const member = [...site.members].find((each) =>
            (each === site.leader) === (role === "leader")
          )!;
          const options = embeddedOptionsOf(member, operator, way);
          const [kv, database] = [connect(options), await openKv(options)];
          const writers = [
            async (value: string) => (await kv.put(`${value.length}`, value)).revision,
            async (value: string) =>
              parseInt((await database.set([value.length], value)).versionstamp.slice(0, 16), 16),
          ];
          for (const write of writers) {
            const writeAll = (sizes: readonly number[]) =>
              Promise.all(sizes.map((size) => write("x".repeat(size))));
            await write("");
            const startMs = options.timers!.nowMs();
            await writeAll(Array(50).fill(10));
            assertLess(options.timers!.nowMs() - startMs, 10 * ROUND_TRIP_MS);
            member.slowDown(20);
            const revisions = await writeAll([200_000, 10, 40_000, 10, 20_000, 10, 6_000, 10]);
            assertEquals(revisions, revisions.toSorted((a, b) => a - b));
            member.slowDown(1);
          }
        }, { latencyMs: ROUND_TRIP_MS / 2 }),
    );
  }

  Deno.test(
    `${way}: writes that are aborted during a leader crash never take effect after later ones`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        const leader = site.leader!;
        const member = [...site.members].find((each) => each !== leader)!;
        const kv = connect(embeddedOptionsOf(member, operator, way));
        await kv.put("draft", "");
        for (let round = 0; round < 8; round++) {
          if (round === 4) leader.run!.crash({ isPowerCut: true });
          const caller = new AbortController();
          // The node proposes only some costly writes at a time, and lets a small one overtake the others.
          const drafts = Promise.allSettled(
            Array.from({ length: 40 }, () =>
              kv.put("draft", "x".repeat(60_000), { signal: caller.signal })),
          );
          await site.world.sleep(1 + round);
          caller.abort();
          assertEquals((await drafts).at(-1)!.status, "rejected");
          await kv.put("draft", round);
          await site.world.sleep(1_000);
          assertEquals((await kv.get("draft"))?.value === round, true, `Round ${round}`);
        }
      }),
  );
}

Deno.test(
  "member: writes apply exactly once, and reads and watches see them, across a leader crash",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const member = [...site.members].find((each) => each !== leader)!;
      const kv = connect(embeddedOptionsOf(member, operator, "member"));
      const database = await openKv(embeddedOptionsOf(member, operator, "member"));
      const watch = database.watch<[KvU64]>([["n"]]).getReader();
      for (let round = 1; round <= ROUNDS; round++) {
        const sum = database.atomic().sum(["n"], 1n).commit();
        const calls = Promise.all([kv.increment("n"), database.get<KvU64>(["n"]), sum]);
        if (round === ROUNDS / 2) leader.run!.crash({ isPowerCut: true });
        const [{ value }, read] = await calls;
        assertEquals([Number(value), Number(read.value!.value)], [round, round]);
        while ((await watch.read()).value![0].value?.value !== BigInt(round));
      }
    }),
);

Deno.test(
  "a leader that is cut off serves no read, even right after one that a quorum has confirmed",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const kv = connect(embeddedOptionsOf(leader, operator));
      await kv.put("a", 1);
      const followers = [...site.members].filter((member) => member !== leader);
      for (const _ of [1, 2]) {
        await kv.get("a");
        for (const { run } of followers) run!.process.pause(true);
        await assertRejects(() => kv.get("a", { timeoutMs: 300 }), KvError);
        for (const { run } of followers) run!.process.pause(false);
        await site.world.sleep(300);
      }
    }),
);

Deno.test(
  "a watch on a follower sees the writes of a busy leader without the delay of deferred commits",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const options = embeddedOptionsOf(site.leader!, operator);
      const writer = connect(options);
      const watches = [...site.members].filter((each) => each !== site.leader).map((each) =>
        connect(embeddedOptionsOf(each, operator)).watch({ key: "a", revision: 1 })
      );
      await writer.put("first", 1);
      const startMs = options.timers!.nowMs();
      for (let round = 0; round < 100; round++) {
        await Promise.all([writer.put("a", round), ...watches.map((watch) => watch.next())]);
      }
      assertLess((options.timers!.nowMs() - startMs) / 100, 3);
    }, { latencyMs: 0.1, syncMs: 0.2 }),
);
