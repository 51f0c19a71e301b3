// Cases for what the client of `connect` adds to a `Kv`, as far as any one node can serve it.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type ConnectedClient, type Namespace, put, remove } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import { FIXTURES } from "../../support/harness/operations/fixtures.ts";
import type { Case, Ground } from "./case.ts";

const keysOf = (items: readonly { readonly key: string }[]) => items.map(({ key }) => key);
const OF_FIXTURES = Object.values(FIXTURES).flatMap(({ contract }) => contract ?? []);

/** Those for the methods that a namespace has too. */
export const PROGRAM_CASES: readonly Case<Ground<Namespace>>[] = [
  ...OF_FIXTURES.filter(({ isForNamespaces }) => isForNamespaces) as unknown as Case<
    Ground<Namespace>
  >[],
  {
    name: "a mirror applies a transaction atomically, and keeps its last state after close",
    async run({ kv, prefix }) {
      await kv.put(`${prefix}a`, 1);
      const startMs = performance.now();
      const mirror = await kv.mirror(prefix);
      assert(mirror.ageMs >= 0 && mirror.ageMs <= performance.now() - startMs);
      const states = mirror.states();
      assertEquals([...(await states.next()).value!], [["a", 1]]);
      const { revision } = await kv.txn().then(remove(`${prefix}a`), put(`${prefix}b`, 2)).commit();
      assertEquals([...(await states.next()).value!], [["b", 2]]);
      await mirror[Symbol.asyncDispose]();
      assertEquals((await states.next()).done, true);
      assertEquals([mirror.get("b"), mirror.state.entry("b")?.modRevision], [2, revision]);
    },
  },
  {
    name:
      "a registered key is rewritten after a deletion, and removed when its registration closes",
    async run({ kv, prefix }) {
      const first = await kv.register(`${prefix}a`, "starting", { ttl: 60 });
      const second = await kv.register(`${prefix}b`, "too", { ttl: 60 });
      await first.set("here");
      assertEquals((await kv.delete(first.key)).deleted, 1);
      assertEquals((await until("the key to return", () => kv.get(first.key))).value, "here");
      await Promise.all([first.close(), second[Symbol.asyncDispose]()]);
      // A registration gives up its revocation after a short time, and the lease then expires.
      await until("both keys to end", async () => await kv.count({ prefix }) === 0);
    },
  },
  {
    name: "withLock holds the lock during its callback, and releases it even if that throws",
    async run({ kv, prefix }) {
      const name = `${prefix}lock`;
      assertEquals(await kv.withLock(name, () => kv.tryLock(name), { ttl: 60 }), null);
      const failing = () => Promise.reject(new RangeError("no work"));
      await assertRejects(() => kv.withLock(name, failing, { ttl: 60 }), RangeError, "no work");
      const lock = await kv.tryLock(name, { ttl: 60 });
      assert(lock !== null);
      await lock.release({ confirm: true });
    },
  },
  {
    name: "observe yields an election's leader, then null after it resigns",
    async run({ kv, prefix }) {
      const leaders = kv.observe(`${prefix}job`);
      assertEquals((await leaders.next()).value, null);
      const leader = await kv.elect(`${prefix}job`, { value: "first", ttl: 60 });
      assertEquals((await leaders.next()).value, { value: "first", token: leader.token });
      await leader.release();
      assertEquals((await leaders.next()).value, null);
      await leaders.return();
    },
  },
];

export const CLIENT_CASES: readonly Case<Ground<ConnectedClient>>[] = [
  ...PROGRAM_CASES,
  ...OF_FIXTURES.filter(({ isForNamespaces }) => !isForNamespaces),
  {
    name: "folder, sizes, search and listKeys report the keys under a prefix",
    async run({ kv, prefix }) {
      const [host, name] = [`${prefix}db/host`, `${prefix}name`];
      await kv.txn().then(put(host, "postgres"), put(name, "shop")).commit();
      const { folders, items } = await kv.folder({ prefix });
      assertEquals([folders, keysOf(items)], [[{ prefix: `${prefix}db/`, count: 1 }], [name]]);
      assertEquals((await kv.sizes({ prefix })).folders[0]?.sizeBytes, "postgres".length);
      const found = await kv.search({ prefix, contains: "postgres", values: true });
      assertEquals(keysOf(found.items), [host]);
      const listed = (await kv.listKeys({ prefix })).items;
      assertEquals([keysOf(listed), listed.some((each) => "value" in each)], [[host, name], false]);
    },
  },
  {
    name: "history, changes, diff and revisionAt report a key's past writes",
    async run({ kv, prefix }) {
      const key = `${prefix}key`;
      const { revision: first } = await kv.put(key, "old");
      const { revision: second } = await kv.put(key, "new");
      const { versions } = await kv.history({ key });
      assertEquals(versions.map((each) => each.kv?.value), ["new", "old"]);
      const { revisions } = await kv.changes({ prefix });
      assertEquals(revisions.map(({ revision }) => revision), [second, first]);
      assertEquals(keysOf((await kv.diff({ prefix, from: first })).changes), [key]);
      assertEquals((await kv.revisionAt({ timeMs: versions[0]!.timeMs! })).revision, second);
    },
  },
  {
    name: "planRollback and applyRollback restore a deleted prefix",
    async run({ kv, prefix }) {
      const { revision } = await kv.txn().then(put(`${prefix}a`, 1), put(`${prefix}b`, 2)).commit();
      assertEquals((await kv.deletePrefix(prefix)).deleted, 2);
      const plan = await kv.planRollback({ prefix, to: revision });
      assertEquals(plan.changes.map(({ kind }) => kind), ["create", "create"]);
      assertEquals(await kv.count({ prefix }), 0);
      assertEquals((await kv.applyRollback(plan)).restored, 2);
      assertEquals((await kv.get(`${prefix}b`))?.value, 2);
    },
  },
];
