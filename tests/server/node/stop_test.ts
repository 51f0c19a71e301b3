// What a program observes when a node stops while it saves a snapshot.

import { assertEquals, assertMatch } from "@std/assert";
import {
  loadNodeConfig,
  type ReplicaLoopParts,
  type RunningNode,
  startMachine,
  startNodeOn,
  systemHost,
} from "@raftkv/server";
import { openStore, readIdentity } from "@raftkv/storage";
import { accountOf } from "../machine/releases.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

/** A node with a program's state machine takes requests only with the secret. */
const SECRET = "a-secret-of-more-than-32-characters";

function configOf(site: InProcessCluster) {
  const flags = { listen: "127.0.0.1:0", data: site.path("n1") };
  return loadNodeConfig({ flags, env: { RAFTKV_SECRET: SECRET }, file: null });
}

function snapshotFilesOf(site: InProcessCluster): string[] {
  const names = Array.from(Deno.readDirSync(site.path("n1")), ({ name }) => name);
  return names.filter((name) => name.startsWith("snapshot"));
}

/** Requests a snapshot, and returns the status and the code of the response. */
async function requestSnapshot({ url }: RunningNode): Promise<[number, string | undefined]> {
  const response = await fetch(`${url}/v1/snapshot?timeout=60s`, {
    method: "POST",
    headers: { authorization: `Bearer ${SECRET}` },
  });
  return [response.status, (await response.json()).error?.code];
}

/** Holds up the snapshot of a node until the request for it has ended. */
class HeldSnapshot {
  readonly #began = Promise.withResolvers<void>();
  readonly #released = Promise.withResolvers<void>();

  readonly beforeRun = ({ store }: ReplicaLoopParts): void => {
    const save = store.saveSnapshot.bind(store);
    store.saveSnapshot = async (...args) => {
      this.#began.resolve();
      await this.#released.promise;
      return await save(...args);
    };
  };

  /** Requests a snapshot, stops the node once that has begun, and returns the response. */
  async stopDuring(node: RunningNode): ReturnType<typeof requestSnapshot> {
    const request = requestSnapshot(node).finally(this.#released.resolve);
    await Promise.race([this.#began.promise, request]);
    await Promise.all([node.close(), node.finished]);
    return await request;
  }
}

/** Writes a key, and stops the node during a snapshot. */
async function stopDuringSnapshot(site: InProcessCluster) {
  const held = new HeldSnapshot();
  const node = await startNodeOn(systemHost, configOf(site), {
    onEvent: (event) => site.events.push(event),
    beforeRun: held.beforeRun,
  });
  await site.connect(node).put("a", 1);
  site.events.length = 0;
  const response = await held.stopDuring(node);
  return { response, appliedIndex: node.service.status().appliedIndex };
}

// [S-11]
Deno.test("a key-value node that stops abandons its snapshot, and leaves no file of it", async () => {
  await using site = new InProcessCluster({ security: "none" });
  await stopDuringSnapshot(site);
  assertEquals(snapshotFilesOf(site), []);
});

Deno.test("a stop during a snapshot fails the request for it with `stopping`, and reports no error", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const { response } = await stopDuringSnapshot(site);
  assertEquals(response, [503, "stopping"]);
  assertEquals(site.events.map(({ kind }) => kind), ["stopped"]);
});

Deno.test("a stop during a snapshot records the applied index, and the next start has the data", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const { appliedIndex } = await stopDuringSnapshot(site);
  const store = await openStore(site.path("n1"), (await readIdentity(site.path("n1")))!);
  await store.close();
  assertEquals(store.lastApplied?.index, appliedIndex);

  const node = await site.start();
  assertEquals((await site.connect(node).get("a"))?.value, 1);
  assertEquals(await requestSnapshot(node), [200, undefined]);
});

Deno.test("a node with a program's state machine finishes its snapshot when it stops", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const held = new HeldSnapshot();
  const { node } = await startMachine(accountOf([1]).create(), configOf(site), {
    beforeRun: held.beforeRun,
  });
  assertEquals(await held.stopDuring(node), [503, "stopping"]);
  assertMatch(snapshotFilesOf(site).join(), /^snapshot-\w+\.bin$/);
});
