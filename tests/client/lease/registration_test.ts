// A registration keeps its own key in the store, and touches nothing else.

import { assert, assertEquals, assertLess, assertNotEquals, assertRejects } from "@std/assert";
import { type ConnectedClient, KvError, rawJson } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { slow } from "../../support/needs.ts";
import { refusal } from "../../support/client/intercepted_client.ts";
import {
  type VirtualProgram,
  type VirtualStore,
  withStore,
} from "../../support/client/virtual_store.ts";

const KEY = "services/a";
const PUT = `PUT /v1/kv/${KEY}`;
const GRANT = "POST /v1/leases";

/** Waits until the key has this value and a lease. */
function untilListed(store: VirtualStore, value: string, limitMs?: number): Promise<void> {
  const { kv } = store.program();
  return store.until(async () => {
    const found = await kv.get(KEY);
    return found?.value === value && !!found.lease;
  }, limitMs);
}

function leasesOf(kv: ConnectedClient): Promise<string[]> {
  return Array.fromAsync(kv.leases());
}

function isTaken({ errors }: VirtualProgram): boolean {
  return errors.some(({ message }) => message.includes("Somebody else has created it"));
}

/** Lets the store apply the next such request, and tells the client that its fate is unknown. */
function loseResponse(program: VirtualProgram, wanted: string): void {
  let count = 0;
  program.intercept = async (request, send) => {
    if (request !== wanted || ++count > 2) return await send();
    if (count === 2) return await refusal("session_expired");
    await (await send()).text();
    return await refusal("timeout");
  };
}

Deno.test("an embedded node keeps a key until its registration is closed", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
  {
    await using registration = await kv.register(KEY, { port: 80 });
    const { value, lease } = (await kv.get(registration.key))!;
    assertEquals([value, (await kv.leaseTime(lease!))?.grantedTtl], [{ port: 80 }, 10]);
  }
  assertEquals([await kv.get(KEY), await leasesOf(kv)], [null, []]);
});

Deno.test(
  "[system] ten registered keys are never deleted during a failover and a long outage",
  slow,
  () =>
    withStore(async (store) => {
      const programs = Array.from({ length: 10 }, () => store.program());
      await Promise.all(
        programs.map(({ kv }, at) => kv.register(`services/${at}`, at, { ttl: 5 })),
      );
      const before = await store.program().kv.listPage({ prefix: "services/" });
      store.site.leader!.kill();
      await store.pass(6_000);
      store.stop();
      await store.pass(6_000);
      store.start();
      await store.until(() => store.site.leader !== undefined);
      await store.pass(6_000);
      // Equal create revisions rule out a deletion at any revision in between.
      const after = await store.program().kv.listPage({ prefix: "services/" });
      assertEquals([after.items.length, after.items, after.revision], [
        10,
        before.items,
        before.revision,
      ]);
    }, { joiners: 2 }),
);

Deno.test("a registered key keeps its lease through an outage longer than its TTL", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.register(KEY, "a", { ttl: 5 });
    const before = await kv.get(KEY);
    store.stop();
    await store.pass(8_000);
    store.start();
    await store.pass(8_000);
    assertEquals(await kv.get(KEY), before);
  }));

Deno.test("an undisturbed registered key is written once, and expires after its process is killed", () =>
  withStore(async (store) => {
    const { kv, process, requests } = store.program();
    await kv.register(KEY, "a", { ttl: 2 });
    await store.pass(6_000);
    assertEquals(requests.filter((each) => each === PUT || each === GRANT), [GRANT, PUT]);
    assertEquals(requests.filter((each) => each.includes("watch")).length, 1);
    process.kill({ isPowerCut: false });
    await store.pass(3_000);
    assertEquals(await store.program().kv.get(KEY), null);
  }));

Deno.test("a registered key is rewritten after a deletion, an edit or the expiry of its lease", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const program = store.program();
    await program.kv.register(KEY, "a", { ttl: 2 });
    const { lease } = (await kv.get(KEY))!;
    for (
      const change of [
        () => kv.delete(KEY),
        () => kv.put(KEY, "edited"),
        () => kv.put(KEY, "a"),
        () => kv.put(KEY, "edited", { lease: lease! }),
      ]
    ) {
      await change();
      await untilListed(store, "a");
      assertEquals(await leasesOf(kv), [lease]);
    }
    program.process.pause(true);
    await store.until(async () => await kv.get(KEY) === null);
    program.process.pause(false);
    await untilListed(store, "a");
    assertEquals(program.errors, []);
  }));

Deno.test("a deleted registered key is rewritten with the exact value that was passed to register", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const values = {
      a: { port: 80 },
      b: new Uint8Array([1]),
      c: rawJson("9007199254740993"),
      d: "1",
    };
    const rawsOf = (start: string) => Array.fromAsync(kv.list({ prefix: start }), ({ raw }) => raw);
    for (const [name, value] of Object.entries(values)) {
      await kv.put(`put/${name}`, value);
      await kv.register(`services/${name}`, value);
    }
    values.a.port = values.b[0] = 2;
    await kv.deletePrefix("services/");
    await store.until(async () => await kv.count({ prefix: "services/" }) === 4);
    assertEquals(await rawsOf("services/"), await rawsOf("put/"));
  }));

Deno.test("a burst of 40 outside edits of a registered key causes fewer than 10 corrective writes", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const program = store.program();
    await program.kv.register(KEY, "a");
    await Promise.all(Array.from({ length: 40 }, (_, at) => kv.put(KEY, at)));
    await untilListed(store, "a");
    assertLess(program.requests.filter((each) => each === PUT).length, 10);
    assertEquals(program.errors, []);
  }));

Deno.test("a registration backs off when another client keeps deleting its key", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const program = store.program();
    await program.kv.register(KEY, "a");
    store.site.world.spawn(async () => {
      for await (const event of kv.watch({ key: KEY, initial: true })) {
        if (event.type !== "delete") await kv.delete(KEY);
      }
    });
    await store.pass(5_000);
    assertLess(program.requests.filter((each) => each === PUT).length, 25);
  }));

Deno.test("register reports another client's existing key and waits without overwriting it", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    for (const lifetime of [{}, { lease: (await kv.lease({ ttl: 60 })).id }]) {
      const { revision } = await kv.put(KEY, "foreign", lifetime);
      const program = store.program();
      let isListed = false;
      const registering = program.kv.register(KEY, "a").finally(() => isListed = true);
      await store.until(() => isTaken(program));
      await store.pass(2_000);
      assertEquals([isListed, (await kv.get(KEY))?.modRevision], [false, revision]);
      await kv.delete(KEY);
      await (await registering).close();
    }
  }));

Deno.test("a registration neither overwrites nor deletes a key that another client has recreated", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    for (const change of [() => kv.delete(KEY), () => kv.put(KEY, "edited")]) {
      const program = store.program();
      const registration = await program.kv.register(KEY, "a");
      program.intercept = async (request, send) => {
        if (request === PUT) await kv.delete(KEY).then(() => kv.put(KEY, "foreign"));
        return await send();
      };
      await change();
      await store.until(() => isTaken(program));
      await registration.close();
      assertEquals([(await kv.get(KEY))?.value, await leasesOf(kv)], ["foreign", []]);
      await kv.delete(KEY);
    }
  }));

Deno.test("a second registration of the same key waits until the first is closed", () =>
  withStore(async (store) => {
    const program = store.program();
    const first = await program.kv.register(KEY, "first");
    const second = program.kv.register(KEY, "second");
    await store.until(() =>
      program.errors.join().includes("This client has registered it already")
    );
    assertEquals((await program.kv.get(KEY))?.value, "first");
    await first.close();
    await second;
    await first.close();
    assertEquals((await program.kv.get(KEY))?.value, "second");
  }));

Deno.test("register retries a lease grant or a put whose outcome is unknown", () =>
  withStore(async (store) => {
    for (const request of [GRANT, PUT]) {
      const program = store.program();
      loseResponse(program, request);
      const registration = await program.kv.register(KEY, "a", { ttl: 2 });
      assertEquals(program.requests.filter((each) => each === request).length, 3);
      assertEquals([(await program.kv.get(KEY))?.value, isTaken(program)], ["a", false]);
      await registration.close();
      await store.until(async () => (await leasesOf(program.kv)).length === 0);
    }
  }));

Deno.test("register waits for a store that is not up yet", () =>
  withStore(async (store) => {
    store.stop();
    const registering = store.program({ timeoutMs: 500 }).kv.register(KEY, "a");
    await store.pass(5_000);
    store.start();
    await registering;
    await untilListed(store, "a", 0);
  }));

Deno.test("register rejects on invalid arguments or a permanent error, and leaves no lease", () =>
  withStore(async (store) => {
    const program = store.program();
    const { kv } = program;
    await assertRejects(() => kv.register("", 1), KvError);
    await assertRejects(() => kv.register(KEY, new Map() as never), TypeError);
    await assertRejects(() => kv.register(KEY, 1, { ttl: 0 }), KvError);
    for (const code of ["permission_denied", "quota_exceeded"] as const) {
      program.intercept = (request, send) => request === PUT ? refusal(code) : send();
      assertEquals((await assertRejects(() => kv.register(KEY, 1), KvError)).code, code);
    }
    assertEquals(await leasesOf(kv), []);
  }));

Deno.test("a running registration reports quota_exceeded and retries with backoff under the same lease", () =>
  withStore(async (store) => {
    const program = store.program();
    await program.kv.register(KEY, "a");
    program.intercept = (request, send) => request === PUT ? refusal("quota_exceeded") : send();
    await program.kv.delete(KEY);
    await store.pass(10_000);
    assertEquals((program.errors[0] as KvError).code, "quota_exceeded");
    assertLess(program.requests.filter((each) => each === PUT).length, 40);
    assertEquals(program.requests.filter((each) => each === GRANT).length, 1);
    program.intercept = (_, send) => send();
    await untilListed(store, "a");
  }));

Deno.test("close(), aborting the signal and closing the client each delete the registered key", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    for (const end of ["close", "signal", "client", "both"]) {
      const program = store.program();
      const stop = new AbortController();
      const registration = await program.kv.register(KEY, "a", { ttl: 600, signal: stop.signal });
      if (end === "signal") stop.abort();
      else if (end === "close") await registration.close();
      else if (end === "client") await program.kv.close();
      else await Promise.all([registration.close(), store.pass(1).then(() => program.kv.close())]);
      await store.until(async () => await kv.get(KEY) === null, end === "signal" ? 1_000 : 0);
      await store.pass(500);
      assertEquals([await leasesOf(kv), program.timers.size, program.errors], [[], 0, []], end);
    }
  }));

Deno.test("aborting or closing the client at any point during register leaves no key and no timer", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    for (let delayMs = 0, isLate = false; !isLate; delayMs += 12) {
      for (const endsClient of [false, true]) {
        const program = store.program();
        const stop = new AbortController();
        const ended = program.kv.register(KEY, "a", { ttl: 600, signal: stop.signal })
          .then(() => isLate = true, ({ name }) => assertEquals(name, "AbortError"));
        await store.pass(delayMs);
        await (endsClient ? program.kv.close() : stop.abort());
        await ended;
        await store.pass(600);
        assertEquals([await kv.get(KEY), program.timers.size], [null, 0], `${delayMs} ms`);
      }
    }
  }));

Deno.test("closing a registration returns during an outage, and the key expires later", () =>
  withStore(async (store) => {
    const program = store.program();
    const registration = await program.kv.register(KEY, "a", { ttl: 2 });
    store.stop();
    await registration.close();
    store.start();
    await store.until(async () => await program.kv.get(KEY) === null);
  }));

Deno.test("a registered key keeps its lease after the restore of a backup that contains both", () =>
  withStore(async (store) => {
    const program = store.program();
    await program.kv.register(KEY, "a", { ttl: 3 });
    const { lease, modRevision } = (await program.kv.get(KEY))!;
    await store.restore(await store.backUp());
    await store.pass(8_000);
    const found = await store.program().kv.get(KEY);
    assertEquals([found?.lease, found?.modRevision, isTaken(program)], [lease, modRevision, false]);
  }));

Deno.test("a registered key is rewritten after the restore of a backup without it", () =>
  withStore(async (store) => {
    const backup = await store.backUp();
    await store.program().kv.register(KEY, "a");
    await store.restore(backup);
    await untilListed(store, "a");
  }));

Deno.test("a registration keeps working after a restore that lowers the store's revision", () =>
  withStore(async (store) => {
    await store.program().kv.put(KEY, "foreign");
    const backup = await store.backUp();
    await store.restore(backup);
    await store.restore(await store.backUp());
    await store.program().kv.delete(KEY);
    const program = store.program();
    await program.kv.register(KEY, "a");
    await store.restore(backup);
    await store.until(() => isTaken(program));
    await store.pass(6_000);
    await store.program().kv.delete(KEY);
    await untilListed(store, "a");
  }));

Deno.test("after a restore, a registration neither uses nor revokes another client's lease with the same id", () =>
  withStore(async (store) => {
    const { id } = await store.program().kv.lease({ ttl: 600 });
    const backup = await store.backUp();
    store.replace();
    const registration = await store.program().kv.register(KEY, "a");
    assertEquals((await store.program().kv.get(KEY))?.lease, id);
    await store.restore(backup);
    await untilListed(store, "a");
    const { kv } = store.program();
    assertNotEquals((await kv.get(KEY))?.lease, id);
    await registration.close();
    assertEquals(await leasesOf(kv), [id]);
  }));

Deno.test("in a replaced store, a registration leaves alone another client's key with equal revision and lease id", () =>
  withStore(async (store) => {
    const program = store.program();
    const registration = await program.kv.register(KEY, "a");
    const before = (await program.kv.get(KEY))!;
    program.process.pause(true);
    store.replace();
    const { kv } = store.program();
    await kv.register(KEY, "foreign");
    program.process.pause(false);
    await store.until(() => isTaken(program));
    await registration.close();
    await program.kv.close();
    const { value, lease, modRevision } = (await kv.get(KEY))!;
    assertEquals([value, lease, modRevision], ["foreign", before.lease, before.modRevision]);
  }));

Deno.test("in a replaced store without a store id, a registration leaves alone another's key with its lease id", () =>
  withStore(async (store) => {
    const program = store.program();
    program.intercept = async (_, send) => {
      const response = await send();
      const headers = new Headers(response.headers);
      headers.delete("raftkv-store");
      return new Response(response.body, { status: response.status, headers });
    };
    const registration = await program.kv.register(KEY, "a");
    const { lease } = (await program.kv.get(KEY))!;
    program.process.pause(true);
    store.replace();
    const { kv } = store.program();
    await kv.put("other", 1);
    await kv.register(KEY, "foreign");
    program.process.pause(false);
    await store.until(() => isTaken(program));
    await registration.close();
    const found = await kv.get(KEY);
    assertEquals([found?.value, found?.lease], ["foreign", lease]);
  }));

Deno.test("closing a client after the store was replaced revokes only the leases that it got from the new store", () =>
  withStore(async (store) => {
    const program = store.program();
    await program.kv.register("services/b", "b");
    await program.kv.register(KEY, "a");
    program.process.pause(true);
    store.replace();
    const { kv } = store.program();
    const { id } = await kv.lease({ ttl: 600 });
    program.process.pause(false);
    await store.until(async () => await kv.count({ prefix: "services/" }) === 2);
    await program.kv.close();
    assertEquals(await leasesOf(kv), [id]);
    assert(!isTaken(program));
  }));

Deno.test(
  "[system] keys registered before the cluster started stay unchanged through a rolling restart",
  slow,
  () =>
    withStore(async (store) => {
      store.stop();
      const programs = Array.from({ length: 10 }, () => store.program());
      const registered = programs.map(({ kv }, at) => kv.register(`services/${at}`, at));
      await store.pass(20_000);
      const machines = [...store.site.members];
      for (const machine of machines) {
        machine.start();
        await store.pass(1_000);
      }
      await Promise.all(registered);
      const list = async () => (await store.program().kv.listPage({ prefix: "services/" })).items;
      const before = await list();
      for (const machine of machines) {
        await machine.stop();
        await store.pass(9_000);
        machine.start();
        await store.pass(1_000);
      }
      assertEquals(await list(), before);
    }, { joiners: 2 }),
);

Deno.test(
  "[system] a registered key survives two lease renewals that get no response",
  slow,
  () =>
    withStore(async (store) => {
      const program = store.program();
      await program.kv.register(KEY, "a");
      const before = await store.program().kv.get(KEY);
      let silent = 2;
      program.intercept = (request, send) =>
        /keep-?alive/i.test(request) && silent-- > 0 ? store.pass(20_000).then(send) : send();
      await store.pass(25_000);
      assertEquals([silent < 0, await store.program().kv.get(KEY)], [true, before]);
    }, { joiners: 2 }),
);

Deno.test("registration.set updates the key in place, and the newest value is rewritten after a loss", () =>
  withStore(async (store) => {
    const { kv, errors } = store.program();
    const registration = await kv.register(KEY, "a");
    const before = (await kv.get(KEY))!;
    const backup = await store.backUp();
    for (const values of [["b"], ["c", "d", "e"], ["f"]]) {
      await Promise.all(values.map((value) => registration.set(value)));
      const { value, createRevision, lease } = (await kv.get(KEY))!;
      assertEquals([value, createRevision, lease], [
        values.at(-1),
        before.createRevision,
        before.lease,
      ]);
    }
    await kv.delete(KEY);
    await untilListed(store, "f");
    assertEquals(errors, []);
    await store.restore(backup);
    await untilListed(store, "f");
    await registration.close();
    await assertRejects(() => registration.set("g"), DOMException, "registration is closed");
  }));

Deno.test("registration.set calls that outpace the writes still make progress, and the last value wins", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const registration = await kv.register(KEY, 0);
    let count = 0;
    const settings: Promise<number>[] = [];
    while (count < 500) {
      settings.push(registration.set(++count).then(() => count));
      await store.pass(1);
    }
    assertLess((await Promise.all(settings))[0]!, 500);
    assertEquals((await kv.get(KEY))?.value, 500);
  }));

Deno.test("a value that registration.set rejects does not replace the last accepted value", () =>
  withStore(async (store) => {
    const { kv, errors } = store.program();
    const registration = await kv.register(KEY, "a");
    await assertRejects(() => registration.set(NaN), TypeError);
    const older = registration.set("b");
    const { code } = await assertRejects(() => registration.set("x".repeat(1_048_577)), KvError);
    await older;
    await kv.delete(KEY);
    await untilListed(store, "b");
    assertEquals([code, errors], ["value_too_large", []]);
  }));

Deno.test("registration.set times out on another client's key, and writes its value once that key is deleted", () =>
  withStore(async (store) => {
    const program = store.program();
    const registration = await program.kv.register(KEY, "a");
    const { kv } = store.program();
    program.process.pause(true);
    await kv.delete(KEY);
    await kv.put(KEY, "foreign");
    program.process.pause(false);
    for (const value of ["b", "c", "d"]) {
      await assertRejects(
        () => registration.set(value, { timeoutMs: 2_000 }),
        KvError,
        "Somebody else",
      );
    }
    assertEquals((await kv.get(KEY))?.value, "foreign");
    await kv.delete(KEY);
    await untilListed(store, "d");
  }));
