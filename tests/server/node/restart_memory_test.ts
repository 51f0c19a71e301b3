// A restart does not hold an object for each entry of the log.

import { assertEquals } from "@std/assert";
import type { Entry } from "@raftkv/core/raft";
import { RaftKV } from "@raftkv/embed";
import { openStore, readIdentity } from "@raftkv/storage";
import { batchOf, positionOf } from "../../support/storage/fixtures.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";

/** As objects, they would take 100 MiB of the heap. */
const ENTRIES = 500_000;
const BATCH_ENTRIES = 1_000;

async function appendNoOps(directory: string): Promise<void> {
  const store = await openStore(directory, (await readIdentity(directory))!);
  const { index, term, timeMs } = store.recovered.entries.at(-1) as Entry;
  const noOp = { kind: "noop", timeMs, payload: new Uint8Array() } as const;
  const next = (count: number) => ({ ...positionOf(index + count, term), ...noOp });
  for (let count = 0; count < ENTRIES;) {
    await store.append(batchOf(Array.from({ length: BATCH_ENTRIES }, () => next(++count))));
  }
  await store.close();
}

Deno.test(
  "a node with 500,000 entries in its log restarts within a heap of 96 MiB",
  heavy,
  async () => {
    using directory = new TemporaryDirectory();
    {
      await using kv = await RaftKV.open({ directory: directory.path, timeoutMs: 60_000 });
      await kv.put("key", "kept");
    }
    await appendNoOps(directory.path);
    const program = `
    import { RaftKV } from "${import.meta.resolve("@raftkv/embed")}";
    await using kv = await RaftKV.open({ directory: Deno.args[0], timeoutMs: 60_000 });
    console.log((await kv.get("key")).value);`;
    const heap = "--v8-flags=--max-old-space-size=96,--max-semi-space-size=8";
    const output = await runOrThrow(Deno.execPath(), ["eval", heap, program, directory.path]);
    assertEquals(output.trim(), "kept");
  },
);
