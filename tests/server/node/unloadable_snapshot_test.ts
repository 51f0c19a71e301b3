// Snapshots whose digest matches and whose state does not load, as a faulty writer would leave them.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { KvStateMachine } from "@raftkv/core/kv";
import { defineStateMachine } from "@raftkv/embed";
import { loadNodeConfig, type NodeEvent, type RunningNode, startMachine } from "@raftkv/server";
import {
  DirectoryUnusableError,
  openStore,
  readIdentity,
  UnsupportedFormatError,
} from "@raftkv/storage";
import { replicatedStore } from "../../../server/node/store_api.ts";
import { startNodeWithMachine } from "../../../server/node/start_node.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { joined } from "../../core/kv/apply.ts";
import { until } from "../../support/harness/until.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const withoutEnd = (state: Uint8Array) => state.subarray(0, -1);

Deno.test("a node whose newest snapshot does not load starts from the older one", async () => {
  await using site = new InProcessCluster();
  await writeTwoSnapshots(site);
  await rewriteNewest(site.path("n1"), withoutEnd);
  const before = snapshotsIn(site.path("n1"));
  const { code, stdout } = await raftkv(["wal", "verify", site.path("n1")]);
  assertEquals(code, 5);
  assertStringIncludes(stdout, "Snapshot ends early");

  const client = site.connect(await site.start());
  for (const key of ["a", "b"]) assertEquals((await client.get(key))?.value, key);
  assertStringIncludes(errorsOf(site.events), `Cannot load "${before.at(-1)}"`);
  assertEquals(snapshotsIn(site.path("n1")), before);
});

Deno.test("a snapshot in a newer format fails with UnsupportedFormatError and is not reported as damaged", async () => {
  await using site = new InProcessCluster();
  await writeTwoSnapshots(site);
  await rewriteNewest(site.path("n1"), (state) => state.with(4, 99));
  const before = snapshotsIn(site.path("n1"));
  await assertRejects(() => site.start(), UnsupportedFormatError, "Its format is 99");
  assertEquals(snapshotsIn(site.path("n1")), before);
  const { stdout } = await raftkv(["wal", "verify", site.path("n1")]);
  assert(stdout.includes("later release") && !/damaged/i.test(stdout), stdout);
});

Deno.test("a node discards a new snapshot that fails verification and keeps serving", async () => {
  await using site = new InProcessCluster();
  let isFaulty = true;
  const machine = new KvStateMachine();
  const snapshot = machine.snapshot.bind(machine);
  machine.snapshot = () => [...snapshot()].slice(0, isFaulty ? -1 : undefined);
  const node = await startWith(site, machine);
  await using _ = { [Symbol.asyncDispose]: () => node.close() };
  const client = site.connect(node);
  await client.put("a", 1);
  assertEquals(await takeSnapshot(node), 500);
  assertStringIncludes(errorsOf(site.events), "Snapshot ends early");
  assertEquals(snapshotsIn(site.path("n1")), []);

  const { code, stderr } = await raftkv([
    "snapshot",
    "save",
    site.path("snapshot"),
    "--node",
    node.url,
  ]);
  assertEquals([code, snapshotsIn(site.files.path)], [5, []], stderr);

  await client.put("a", 2);
  isFaulty = false;
  assertEquals(await takeSnapshot(node), 200);
});

Deno.test("a follower with no loadable snapshot restores its state from the leader", async () => {
  await using site = new InProcessCluster();
  const leader = await site.start();
  await putAndSave(site, leader);
  const flags = { join: leader.url };
  const follower = await site.startAt("n2", flags);
  await until("a second voter", () => site.events.some(({ kind }) => kind === "votes"));
  await follower.close();

  await rewriteNewest(site.path("n2"), withoutEnd);
  const again = site.connect(await site.startAt("n2", flags));
  for (const key of ["a", "b"]) assertEquals((await again.get(key))?.value, key);
  assert(site.events.some((event) => event.kind === "damaged" && event.isStateLost));
});

Deno.test("a node that receives an unloadable snapshot reports it and catches up from a later one", async () => {
  await using site = new InProcessCluster();
  const machine = new KvStateMachine();
  const snapshot = machine.snapshot.bind(machine);
  machine.snapshot = () => [...snapshot()].slice(0, -1);
  // The leader of an earlier release does not check its snapshots.
  machine.verifier = () => ({ push: () => {}, finish: () => {} });
  const leader = await startWith(site, machine);
  await using _ = { [Symbol.asyncDispose]: () => leader.close() };
  await putAndSave(site, leader);
  machine.snapshot = snapshot;
  const follower = await site.start({ data: site.path("n2"), join: leader.url });
  assertEquals((await site.connect(follower).get("b"))?.value, "b");
  assertStringIncludes(errorsOf(site.events), "Cannot install a snapshot");
});

Deno.test("a snapshot of a different state machine is refused at startup but passes wal verify", async () => {
  await using site = new InProcessCluster();
  await writeTwoSnapshots(site);
  const counter = defineStateMachine({
    initial: () => 0,
    apply: (state: number) => ({ state: state + 1, result: null }),
    query: (state: number) => state,
  });
  const refusal = [DirectoryUnusableError, "another state machine"] as const;
  await assertRejects(() => startMachine(counter.create(), configOf(site)), ...refusal);
  await rewriteNewest(site.path("n1"), () => joined([...counter.create().snapshot()]));
  await assertRejects(() => site.start(), ...refusal);
  const { code, stdout } = await raftkv(["wal", "verify", site.path("n1")]);
  assertEquals(code, 0);
  assertStringIncludes(stdout, "Only its digest is checked");
});

function configOf(site: InProcessCluster) {
  const flags = {
    listen: "127.0.0.1:0",
    data: site.path("n1"),
    "secret-file": site.path("secret"),
  };
  return loadNodeConfig({ flags, env: {}, file: null });
}

function startWith(site: InProcessCluster, machine: KvStateMachine): Promise<RunningNode> {
  return startNodeWithMachine(
    replicatedStore(machine),
    configOf(site),
    { host: systemHost, onEvent: (event) => site.events.push(event) },
  );
}

async function takeSnapshot(node: RunningNode): Promise<number> {
  const response = await fetch(`${node.url}/v1/snapshot?timeout=60s`, { method: "POST" });
  await response.text();
  return response.status;
}

async function putAndSave(site: InProcessCluster, node: RunningNode): Promise<void> {
  await using client = site.connect(node);
  for (const key of ["a", "b"]) {
    await client.put(key, key);
    assertEquals(await takeSnapshot(node), 200);
  }
}

async function writeTwoSnapshots(site: InProcessCluster): Promise<void> {
  const node = await site.start();
  await putAndSave(site, node);
  await node.close();
}

/** Changes the state in the newest snapshot, and gives it the digest that matches. */
async function rewriteNewest(
  path: string,
  change: (state: Uint8Array) => Uint8Array,
): Promise<void> {
  const store = await openStore(path, (await readIdentity(path))!);
  const meta = store.recovered.snapshot!;
  const state = await store.readSnapshot(meta.last.index, 0, meta.sizeBytes);
  await store.saveSnapshot(meta, [change(state!)]);
  await store.close();
}

function snapshotsIn(path: string): string[] {
  return Array.from(Deno.readDirSync(path), ({ name }) => name).filter((name) =>
    name.startsWith("snapshot")
  ).sort();
}

function errorsOf(events: readonly NodeEvent[]): string {
  return events.flatMap((event) => event.kind === "internal_error" ? `${event.error}` : []).join();
}
