// A small sync into a prefix that is too large for the comparisons of one transaction.

import { assertEquals, assertRejects } from "@std/assert";
import { type Client, KvError, rawJson } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import type { Invocation } from "../../../../cli/command.ts";
import { planSync } from "../../../../cli/commands/sync/plan.ts";
import { SyncWriter } from "../../../../cli/commands/sync/write.ts";
import { Output } from "../../../../cli/terminal/output.ts";
import { FailureTolerantStreams } from "../../../../cli/terminal/streams.ts";
import { FakeSurroundings } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";

/** Syncs one key, with deletions. Returns how often it has listed the prefix. */
async function listingsOfSync(kv: Client, diff: Client["diff"]): Promise<number> {
  let listings = 0;
  const client: Client = {
    ...kv,
    txn: () => kv.txn(),
    diff,
    count: () => Promise.resolve(LIMITS.commitRangeKeysMax),
    planRollback: (options) => (listings++, kv.planRollback(options)),
  };
  const context = new FakeSurroundings([]);
  const output = new Output(new FailureTolerantStreams(context), { isJson: true });
  const entries = [{ key: "p/a", raw: rawJson("1") }];
  const source = { prefix: "p/", entries, emptyFolders: [], warnings: [], leavesOut: () => false };
  const plan = await planSync({ source, mayDelete: true }, { client, stderr: context.stderr });
  await new SyncWriter({ context, output } as unknown as Invocation, { client, plan }).write([]);
  return listings;
}

Deno.test("a sync lists a large prefix once if nobody else writes it", () =>
  withNode(async ({ kv }) => {
    const client = kv as Client;
    await kv.put("p/old", 1);
    const diff: Client["diff"] = (options) => kv.put("other", 1).then(() => client.diff(options));
    assertEquals(await listingsOfSync(client, diff), 1);
  }));

Deno.test("sync lists a large prefix again if the diff request fails with compacted", () =>
  withNode(async ({ kv }) => {
    const error = new KvError("", { code: "compacted", retryable: false, outcome: "not_applied" });
    assertEquals(await listingsOfSync(kv as Client, () => Promise.reject(error)), 3);
  }));

Deno.test("sync fails if a key is added to a large prefix just before its write", () =>
  withNode(async ({ kv }) => {
    const client = kv as Client;
    const diff: Client["diff"] = (options) => client.diff(options).finally(() => kv.put("p/b", 1));
    await assertRejects(() => listingsOfSync(client, diff), Error, "1 of 1 key, but p/b has");
  }));
