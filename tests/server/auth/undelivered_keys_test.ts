// Whoever stores a message of a queue must be allowed to write its `keysIfUndelivered`.

import { assertEquals, assertRejects } from "@std/assert";
import { connect, KvError, put, RawValue } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const QUEUE = "deno/shop/'raftkv:queue'/";

Deno.test(
  "a producer's message names only keys that its token may write, by any API",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.closed, data: ":memory:" });
    const root = site.connect({ url }, { token: site.root });
    const { auth } = root;
    const optionsOf = async (name: string, role: { read?: string[]; write: string[] }) => {
      await auth.putRole(name, role);
      const { token } = await auth.createToken(name, { roles: [name] });
      return { endpoints: [url], token, timeoutMs: 60_000 };
    };
    const options = await optionsOf("producer", { write: [QUEUE, "deno/shop/'dead'/"] });
    await using producer = await openKv({ ...options, database: "shop" });
    await using native = connect(options);
    const key = ["prices", "tea"];
    const [raw, rawKey] = [
      { value: 0, keysIfUndelivered: [key] },
      `${QUEUE}'named'/'a'/'ready'/'0'`,
    ];
    const writes = [
      () => producer.enqueue(0, { keysIfUndelivered: [["dead", 1], key] }),
      () => producer.enqueue(new Date(), { keysIfUndelivered: [["prices", 1n, Uint8Array.of(1)]] }),
      () => producer.set(["raftkv:queue", "failed", "0"], raw),
      // The second use of the array is a reference in V8's format, and an array can have properties.
      () => producer.set(["raftkv:queue", "ready", "0"], { value: key, keysIfUndelivered: [key] }),
      () => producer.set(["raftkv:queue", "ready", "0"], Object.assign([], raw)),
      () => native.put(rawKey, raw),
      () => native.put(rawKey, new RawValue(JSON.stringify(raw).replace("keysIf", "\\u006beysIf"))),
      () => native.txn().then(put(rawKey, raw)).commit(),
    ];
    for (const write of writes) {
      assertEquals(
        (await assertRejects(write, KvError)).code,
        "permission_denied",
      );
    }
    // The values of etcd are text or bytes, and only bytes can be a message.
    await using owner = await openKv({ ...options, token: site.root, database: "other" });
    await owner.set(["serialized"], { ...raw, value: new Date() });
    const { value: bytes } = (await root.get("deno/other/'serialized'"))!;
    const etcd = await fetch(`${url}/v3/kv/put`, {
      method: "POST",
      headers: { authorization: options.token },
      body: JSON.stringify({ key: btoa(rawKey), value: bytes }),
    });
    await etcd.body?.cancel();
    assertEquals(etcd.status, 403);

    const dead = ["dead", 1n, Uint8Array.of(1)];
    await producer.enqueue({ dead }, { keysIfUndelivered: [dead], backoffSchedule: [], delay: 1 });
    await producer.enqueue("plain");
    // A listener that may not write those keys still handles the message, without them.
    const narrow = await optionsOf("listener", { read: [QUEUE], write: [QUEUE] });
    await using listener = await openKv({ ...narrow, database: "shop" });
    const errors: unknown[] = [];
    void listener.listenQueue((job) => job === "plain" || Promise.reject("No"), {
      onError: (error) => errors.push(error instanceof KvError ? error.code : error),
    });
    await until("the failure", async () => {
      const { failed, ready, running } = await listener.queueStats();
      return failed === 1 && ready + running === 0;
    });
    assertEquals(errors.sort(), ["No", "permission_denied"]);
  },
);
