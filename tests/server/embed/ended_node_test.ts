// The client of an embedded node that has ended.

import { assertEquals, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test("after the data directory is removed, requests and watches fail with the reason why the node stopped", async () => {
  using temporary = new TemporaryDirectory();
  const directory = `${temporary.path}/data`;
  await using kv = await RaftKV.open({ directory, timeoutMs: 60_000, snapshotLogBytesMin: 1 });
  await kv.put("name", "kept");
  const watching = assertRejects(() => kv.watch({ key: "other" }).next(), KvError, "has ended");
  await Deno.rename(directory, `${temporary.path}/deleted`);
  const write = async () => {
    for (;;) await kv.put("name", "lost");
  };
  await assertRejects(write, KvError);
  const { message } = await assertRejects(() => kv.node.finished, Error);
  for (const request of [() => kv.get("name"), () => kv.put("name", "late")]) {
    const error = await assertRejects(request, KvError, `The node has ended: ${message}`);
    assertEquals([error.code, error.retryable, error.outcome], ["stopping", false, "not_applied"]);
  }
  await watching;
});

Deno.test("reads and queue listeners of RaftKV.openKv fail once its node is closed", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  await kv.set(["name"], "kept");
  const listening = assertRejects(() => kv.listenQueue(() => {}), KvError, "The node is closed");
  await kv.node.close();
  await assertRejects(() => kv.get(["name"]), KvError, "The node is closed");
  await listening;
});
