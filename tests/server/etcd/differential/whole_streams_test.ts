// Every response of a watch is etcd's, also while RaftKV compacts by itself and etcd keeps its history.

import { assertEquals } from "@std/assert";
import { until } from "../../../support/harness/until.ts";
import { prefix } from "../../../support/etcd/client.ts";
import { ETCD } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { type Cases, puts } from "./cases.ts";
import { Pair, TRANSPORTS } from "./pair.ts";
import { Watch } from "./watches.ts";

const HISTORY_REVISIONS = 100;

/** Writes a key many times at once. */
async function putMany(pair: Pair, key: string, count: number): Promise<void> {
  await pair.both((client) =>
    Promise.all(Array.from({ length: count }, () => client.call("put", { key })))
  );
  pair.revision += count;
}

/** Writes a key that nobody watches, until RaftKV has compacted the present revision. */
async function outliveHistory(pair: Pair): Promise<void> {
  const { revision } = pair;
  await until(`revision ${revision} to be compacted`, async () => {
    await putMany(pair, "unwatched", HISTORY_REVISIONS / 2);
    const { message } = await pair.clients[1].call("range", { key: "unwatched", revision });
    return message?.includes("has been compacted");
  });
}

/** Lets a lease expire in both stores. That takes seconds, in which the timers of their watches run. */
async function expire(pair: Pair, key: string): Promise<void> {
  await pair.succeed("grant", { ID: "9", TTL: "3" });
  await pair.succeed("put", { key, lease: "9" });
  await pair.both((client) =>
    until(`${key} to expire`, async () => (await client.call("range", { key })).kvs === undefined)
  );
  pair.revision++;
}

const CASES: Cases = {
  async "an idle watch gets no response until its next event"(pair) {
    using key = await Watch.create(pair, { key: "quiet/a" });
    using range = await Watch.create(pair, { ...prefix("quiet/"), start_revision: pair.revision });
    await outliveHistory(pair);
    await expire(pair, "leased");
    await pair.succeed("put", { key: "quiet/a" });
    for (const watch of [key, range]) assertEquals((await watch.next()).events?.length, 1);
  },

  async "a watch that is up to date gets one response for each revision"(pair) {
    using watch = await Watch.create(pair, { key: "k" });
    await putMany(pair, "k", 50);
    for (let count = 0; count < 50; count++) assertEquals((await watch.next()).events?.length, 1);
  },

  async "a watch can resume at or after the last change of its keys despite automatic compaction"(
    pair,
  ) {
    await pair.succeed("txn", { success: puts(["quiet/a", "quiet/b"]) });
    const deletion = { request_delete_range: { key: "quiet/b" } };
    await pair.succeed("txn", { success: [...puts(["quiet/a"], { value: "new" }), deletion] });
    const { revision } = pair;
    await outliveHistory(pair);
    using at = await Watch.create(pair, { ...prefix("quiet/"), start_revision: revision });
    using after = await Watch.create(pair, { ...prefix("quiet/"), start_revision: revision + 1 });
    await pair.succeed("put", { key: "quiet/c" });
    assertEquals((await at.until(pair.revision)).events.length, 3);
    assertEquals((await after.until(pair.revision)).events.length, 1);
  },

  async "differs: a watch is canceled if automatic compaction has removed its events"(pair) {
    const create_request = { key: "k", start_revision: pair.revision + 1 };
    await pair.succeed("put", { key: "k" });
    await pair.succeed("deleteRange", { key: "k" });
    await outliveHistory(pair);
    const [theirs, own] = await pair.both(async (client) => {
      using stream = client.stream("watch", { create_request });
      await stream.next();
      return await stream.next();
    });
    assertEquals([theirs?.events?.length, own?.events, own?.canceled], [2, undefined, true]);
  },
};

const GRPC_CASES: Cases = {
  async "every progress request gets a response, starting right after the watch is created"(pair) {
    using watch = await Watch.create(pair, { key: "quiet" });
    for (let count = 0; count < 4; count++) {
      assertEquals((await watch.ask({ progress_request: {} })).watch_id, "-1");
      if (count === 1) await outliveHistory(pair);
    }
  },

  async "an idle watch that resumes before an explicit compaction gets compact_revision and can be canceled"(
    pair,
  ) {
    const { revision } = pair;
    await outliveHistory(pair);
    await pair.succeed("compact", { revision: pair.revision });
    using watch = await Watch.create(pair, { key: "quiet", start_revision: revision });
    assertEquals((await watch.next()).compact_revision, `${pair.revision}`);
    assertEquals((await watch.ask({ cancel_request: {} })).canceled, true);
  },
};

for (const transport of TRANSPORTS) {
  Deno.test(
    `[system] watch streams over ${transport} match real etcd response by response, despite automatic compaction`,
    needs(ETCD),
    async (t) => {
      await using pair = await Pair.start(transport, [
        "--history-revisions-max",
        `${HISTORY_REVISIONS}`,
      ]);
      const cases = transport === "gRPC" ? { ...CASES, ...GRPC_CASES } : CASES;
      for (const [name, run] of Object.entries(cases)) {
        await t.step(name, () => run(pair));
        await pair.clear();
      }
    },
  );
}
