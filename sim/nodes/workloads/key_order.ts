// The workload that tests that the writes of one handle to a key take effect in the order of their calls,
// over HTTP, where each has a connection of its own (I109). Each step starts a burst of writes without
// awaiting them. Those that succeed must have growing revisions, however often they were retried.
//
// Exception: a leader whose disk is full may refuse a write that a follower has forwarded, and accept the
// next one.

import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { revisionOf } from "../clients/deno_kv_client.ts";
import { awaitAllAndThrowWorst, check } from "./checkers/failures.ts";
import type { Workload } from "./workload.ts";

const KEY = "own/latest";

/** The workload that tests that concurrent writes to one key keep their order over HTTP. */
export const KEY_ORDER_WORKLOAD: Workload = {
  rule: "keyOrder",
  users: 3,
  pauseMs: 1_500,
  create: ({ mayBeFull }) => ({
    async step(user) {
      const { draw } = user;
      const options = { ...user.options.connect, webSocket: false as const, direct: undefined };
      await using kv = connect(options);
      await using database = await openKv({ ...options, database: "own" });
      const write = draw.pick([
        async (value: string) => (await kv.put(KEY, value)).revision,
        async (value: string) => revisionOf(await database.set([KEY], value)),
      ]);
      const revisions: number[] = [];
      const writes = [];
      const pauseMsMax = draw.pick([0, 10, 300]);
      const count = 1 + draw.size(400);
      for (let at = 0; at < count; at++) {
        const written = write(draw.text(draw.size(60_000))).then((each) => revisions[at] = each);
        written.catch(() => {});
        writes.push(written);
        if (pauseMsMax > 0) await user.sleep(draw.between(0, pauseMsMax));
      }
      await Promise.allSettled(writes);
      const isOrdered = revisions.flat().every((each, at, all) => at === 0 || all[at - 1]! < each);
      check.keyOrder(
        isOrdered || mayBeFull?.() === true,
        `The writes got the revisions ${revisions}`,
      );
      await awaitAllAndThrowWorst(writes);
    },
  }),
};
