// A node ends when its data directory is deleted or replaced under it.

import { assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { connect } from "@raftkv/client";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { LostLogError } from "@raftkv/server";
import { APPLIED_RECORD_FILE_NAME } from "../../../storage/directory/applied_record.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { unlessWindows } from "../../support/windows.ts";

function namesIn(directory: string): string[] {
  return [...Deno.readDirSync(directory)].map(({ name }) => name);
}

/** Waits for the last file of a new node. A directory whose names change cannot be deleted or copied. */
async function untilComplete(directory: string): Promise<void> {
  await until("the applied record", () => namesIn(directory).includes(APPLIED_RECORD_FILE_NAME));
}

function removeAll(directory: string, pattern: RegExp): void {
  for (const name of namesIn(directory).filter((name) => pattern.test(name))) {
    Deno.removeSync(`${directory}/${name}`);
  }
}

const MISHAPS: Readonly<Record<string, (directory: string) => void>> = {
  "is deleted": (directory) => Deno.removeSync(directory, { recursive: true }),
  "is emptied": (directory) => removeAll(directory, /./),
  "loses its log": (directory) => removeAll(directory, /^wal-/),
  "is replaced by a copy": (directory) => {
    Deno.mkdirSync(`${directory}.copy`);
    for (const name of namesIn(directory).filter((name) => name !== "reserve")) {
      Deno.copyFileSync(`${directory}/${name}`, `${directory}.copy/${name}`);
    }
    Deno.renameSync(directory, `${directory}.old`);
    Deno.renameSync(`${directory}.copy`, directory);
  },
};

Deno.test(
  "a node shuts down with LostLogError and takes no writes if its data directory is deleted or replaced",
  unlessWindows("unlink"),
  async () => {
    await Promise.all(
      Object.entries(MISHAPS).map(async ([what, happen]) => {
        await using site = new InProcessCluster();
        const node = await site.start();
        const kv = site.connect(node);
        await kv.put("before", 1);
        await untilComplete(site.path("n1"));
        happen(site.path("n1"));
        await until(
          `the end of a node whose directory ${what}`,
          () => site.events.some(({ kind }) => kind === "failed"),
        );
        await assertRejects(
          () => node.finished,
          LostLogError,
          "deleted or replaced while the node ran",
        );
        assertNotEquals(await outcomeOf(kv.put("after", 1, { timeoutMs: 100 })), "ok");
      }),
    );
  },
);

Deno.test("a node shuts down with LostLogError if its log is overwritten with an older copy", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const kv = site.connect(node);
  // The node begins no further segment once the store has its id.
  await until("the id", async () => (await kv.status()).storeId);
  const name = namesIn(site.path("n1")).filter((name) => name.startsWith("wal-")).sort().at(-1);
  const path = site.path(`n1/${name}`);
  const copy = Deno.readFileSync(path);
  await kv.put("lost", 1);
  Deno.writeFileSync(path, copy);
  await until("the end", () => site.events.some(({ kind }) => kind === "failed"));
  await assertRejects(() => node.finished, LostLogError);
});

Deno.test(
  "taking a snapshot after the data directory was deleted shuts the node down with LostLogError",
  unlessWindows("unlink"),
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start();
    await using kv = connect({ endpoints: [node.url], discover: false });
    await kv.put("before", 1);
    await untilComplete(site.path("n1"));
    Deno.removeSync(site.path("n1"), { recursive: true });
    const outcome = outcomeOf(kv.takeSnapshot({ timeoutMs: 1_000 }));
    await assertRejects(() => node.finished, LostLogError);
    assertNotEquals(await outcome, "ok");
  },
);

Deno.test("closing a custom machine whose directory was emptied gives LostLogError and no internal_error event", async () => {
  await using site = new InProcessCluster();
  const counter = defineStateMachine({
    initial: () => 0,
    apply: (count, by: number) => ({ state: count + by, result: null }),
    query: (count) => count,
  });
  const kinds: string[] = [];
  await using group = await RaftKV.openMachine(counter, {
    directory: site.path("n1"),
    onEvent: ({ kind }) => kinds.push(kind),
  });
  await group.propose(1);
  await untilComplete(site.path("n1"));
  removeAll(site.path("n1"), /./);
  await group.close();
  await assertRejects(() => group.node.finished, LostLogError);
  assertEquals(kinds.includes("internal_error"), false);
});
