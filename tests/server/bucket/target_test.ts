// Files in a bucket: their objects, and what a reader makes of objects that have changed.

import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { BackupDamagedError } from "@raftkv/storage/backup";
import { OBJECT_BYTES } from "../../../server/backups/bucket_target.ts";
import { listTarget, storeNamesIn } from "../../../server/backups/catalog.ts";
import { BackupGoneError, BackupKeyError } from "../../../server/backups/target.ts";
import { FakeS3, s3Error } from "../../support/fake_s3.ts";
import { heavy } from "../../support/heavy.ts";
import { contentOf, openTarget } from "./targets.ts";

const STORE = "5e1f09c3a7d24b68";
const NAME = `raftkv-20270104T090000Z-7-c1-${STORE}.backup`;
const PATH = `s3://backups/store/${NAME}`;
const HEAD = new TextEncoder().encode("the header of a backup");
const BODY = new TextEncoder().encode("the password of a customer");
const WHOLE = Uint8Array.of(...HEAD, ...BODY);
const HOUR_MS = 3_600_000;

/** Stores a file of two objects, and returns their names. */
async function storeFile(s3: FakeS3): Promise<[string, string]> {
  await openTarget(s3.env).put(PATH, [HEAD, BODY]);
  return [...s3.objects.keys()] as [string, string];
}

function rename({ objects }: FakeS3, from: string, to: string): void {
  objects.set(to, objects.get(from)!);
  objects.delete(from);
}

Deno.test("no request to a bucket has the content of a file, the key or the secret", async () => {
  await using s3 = new FakeS3();
  await storeFile(s3);
  assertEquals(await contentOf(openTarget(s3.env), PATH), WHOLE);
  for (const { key, headers, body } of s3.requests) {
    const sent = Buffer.concat([Buffer.from(JSON.stringify([key, ...headers])), body]);
    for (const secret of [HEAD, BODY, s3.options.backupKey, s3.options.backupSecretAccessKey]) {
      assert(!sent.includes(Buffer.from(secret)), key);
    }
  }
});

Deno.test("a file that is stored again gets other objects, with other bytes", async () => {
  await using s3 = new FakeS3();
  for (const _ of [1, 2]) await openTarget(s3.env).put(PATH, [HEAD]);
  const [first, second] = s3.objects.values();
  assertNotEquals(first!.bytes.subarray(8, 40), second!.bytes.subarray(8, 40));
  assertEquals((await openTarget(s3.env).list("")).map(({ name }) => name), [NAME]);
  await openTarget(s3.env).remove(PATH);
  assertEquals(s3.objects.size, 0);
});

Deno.test("a changed, truncated, renamed or missing object makes its file damaged", async () => {
  type Harm = (s3: FakeS3, first: string, last: string) => unknown;
  const flip = (at: number): Harm => (s3, _, last) => s3.objects.get(last)!.bytes[at]! ^= 1;
  const cut = (end: number): Harm => (s3, _, last) =>
    s3.objects.get(last)!.bytes = s3.objects.get(last)!.bytes.slice(0, end);
  const harms: readonly [Harm, string][] = [
    // The magic, the salt, the content and the tag.
    ...[0, 8, 40, 40 + BODY.length].map((at): [Harm, string] => [flip(at), "1 is damaged"]),
    ...[0, 39, 40, -1].map((end): [Harm, string] => [cut(end), "1 is damaged"]),
    [(s3, first, last) => s3.objects.set(last, s3.objects.get(first)!), "1 is damaged"],
    [(s3, first, last) => {
      s3.objects.delete(last);
      rename(s3, first, `${first}.end`);
    }, "0 is damaged"],
    [(s3, first) => s3.objects.delete(first), "0 is missing"],
  ];
  await using s3 = new FakeS3();
  for (const [harm, reason] of harms) {
    s3.objects.clear();
    harm(s3, ...await storeFile(s3));
    const target = openTarget(s3.env);
    assertEquals(await target.list(""), [{ name: NAME, isIncomplete: reason.endsWith("missing") }]);
    await assertRejects(() => contentOf(target, PATH), BackupDamagedError, reason);
  }
});

Deno.test("a file cannot be read under another name, but can below another prefix", async () => {
  await using s3 = new FakeS3();
  for (const name of await storeFile(s3)) {
    s3.objects.set(name.replace("store/", "moved/"), s3.objects.get(name)!);
    rename(s3, name, name.replace("-7-", "-8-"));
  }
  const renamed = PATH.replace("-7-", "-8-");
  await assertRejects(() => contentOf(openTarget(s3.env), renamed), BackupDamagedError);
  const moved = openTarget({ ...s3.env, RAFTKV_BACKUP_URL: "s3://backups/moved/" });
  assertEquals(await contentOf(moved, `s3://backups/moved/${NAME}`), WHOLE);
});

Deno.test("a file that another member removes after the listing is gone, and not damaged", async () => {
  await using s3 = new FakeS3();
  await storeFile(s3);
  const target = openTarget(s3.env);
  await target.list("");
  await openTarget(s3.env).remove(PATH);
  await assertRejects(() => contentOf(target, PATH), BackupGoneError);
  await target.remove(PATH);
});

Deno.test("a file does not exist after a failed upload, a refused content or half a removal", async () => {
  await using s3 = new FakeS3();
  const target = openTarget(s3.env);
  const refuse = async (chunks: AsyncIterable<Uint8Array>) => {
    await Array.fromAsync(chunks);
    throw new Error("The content is refused");
  };
  await assertRejects(() => target.put(PATH, [HEAD, BODY], refuse), Error, "refused");
  s3.hook = ({ key }) => key.endsWith(".end") ? s3Error(503, "SlowDown") : undefined;
  await assertRejects(() => target.put(PATH, [HEAD, BODY]), Error, "HTTP 503 SlowDown");
  assertEquals([await target.sizeBytesOf(PATH), await target.list("")], [null, []]);

  s3.objects.clear();
  s3.hook = ({ method, key }) =>
    method === "DELETE" && key.endsWith(".0") ? s3Error(503, "SlowDown") : undefined;
  await storeFile(s3);
  await assertRejects(() => openTarget(s3.env).remove(PATH), Error, "HTTP 503 SlowDown");
  assertEquals([s3.objects.size, await target.list("")], [1, []]);
});

Deno.test("an unfinished upload of the own store is removed once others are an hour newer", async () => {
  await using s3 = new FakeS3();
  const [first, last] = await storeFile(s3);
  const unfinished = (name: string, modifiedMs: number) => {
    s3.objects.set(name, { bytes: HEAD, modifiedMs });
    return name;
  };
  // The dates are those of the provider, which may be far from the node's.
  s3.objects.get(first)!.modifiedMs = 0;
  s3.objects.get(last)!.modifiedMs = 0;
  const kept = [
    unfinished(first.replace("-7-", "-8-"), 0),
    unfinished(first.replace("-7-", "-8-").replace(/0$/, "1"), 2 * HOUR_MS),
    unfinished(first.replace("-7-", "-9-"), HOUR_MS),
    unfinished(first.replace(STORE, "0123456789abcdef"), 0),
  ];
  unfinished(first.replace("-7-", "-6-"), HOUR_MS - 1);
  const target = openTarget(s3.env);
  await target.list("");
  await target.prepare(STORE);
  assertEquals([...s3.objects.keys()], [first, last, ...kept]);
});

Deno.test("a listing follows all pages, and fails as a whole if one of them does", async () => {
  await using s3 = new FakeS3();
  const target = openTarget(s3.env);
  const names = ["raftkv-a", "raftkv-b", "raftkv-c"];
  for (const name of names) await target.put(`${target.location}/${name}`, [HEAD, BODY]);
  for (s3.pageSize of [1, 3, 5, 6]) {
    assertEquals(await target.list(""), names.map((name) => ({ name, isIncomplete: false })));
  }
  s3.pageSize = 2;
  const failAt = s3.requests.length + 2;
  s3.hook = () => s3.requests.length === failAt ? s3Error(500, "InternalError") : undefined;
  await assertRejects(() => target.list(""), Error, "HTTP 500 InternalError");
});

Deno.test("stores whose prefixes contain each other see only their own files", async () => {
  await using s3 = new FakeS3();
  const prefixes = ["", "/store", "/store2", "/store/inner", "/store/log", "/store/raftkv-a"];
  const targets = prefixes.map((prefix) =>
    openTarget({ ...s3.env, RAFTKV_BACKUP_URL: `s3://backups${prefix}` })
  );
  const storeOf = (at: number) => `${at}`.repeat(16);
  for (const [at, target] of targets.entries()) {
    await target.put(`${target.location}/${NAME.replace(STORE, storeOf(at))}`, [HEAD]);
  }
  for (const [at, target] of targets.entries()) {
    assertEquals(storeNamesIn(await listTarget(target)), [storeOf(at)]);
  }
});

Deno.test("a new first key encrypts, an earlier one still decrypts, and a missing one is named", async () => {
  await using s3 = new FakeS3();
  await storeFile(s3);
  const [earlier, later] = [s3.options.backupKey, "another-key-0123456789abcdefghijkl"];
  const withKeys = (keys: string) => openTarget({ ...s3.env, RAFTKV_BACKUP_KEY: keys });
  const both = withKeys(`${later}\n${earlier}`);
  const newPath = PATH.replace("-7-", "-8-");
  await both.put(newPath, [BODY]);
  assertEquals([await contentOf(both, PATH), await contentOf(both, newPath)], [WHOLE, BODY]);
  assertEquals((await both.list("")).map(({ key }) => key), ["earlier", undefined]);
  assertEquals((await withKeys(later).list("")).map(({ key }) => key), ["unknown", undefined]);
  assertEquals(await contentOf(withKeys(later), newPath), BODY);
  await assertRejects(() => contentOf(withKeys(later), PATH), BackupKeyError, "Wrong backup key");
  await assertRejects(() => contentOf(withKeys(earlier), newPath), BackupKeyError);
});

Deno.test(
  "a further object begins only after a full one, and an empty file has one",
  heavy,
  async () => {
    await using s3 = new FakeS3();
    const sealingBytes = 56;
    const cases: readonly [chunks: number[], objects: number[]][] = [
      [[], [0]],
      [[5, OBJECT_BYTES - 1, 1], [5, OBJECT_BYTES]],
      [[5, OBJECT_BYTES - 1, 1, 1], [5, OBJECT_BYTES, 1]],
    ];
    for (const [sizes, expected] of cases) {
      s3.objects.clear();
      const chunks = sizes.map((size, at) => new Uint8Array(size).fill(at));
      await openTarget(s3.env).put(PATH, chunks);
      // The objects are sent in parallel.
      const stored = [...s3.objects.keys()].sort().map((name) =>
        s3.objects.get(name)!.bytes.length - sealingBytes
      );
      assertEquals(stored, expected);
      assert(Buffer.concat(chunks).equals(await contentOf(openTarget(s3.env), PATH)));
    }
  },
);
