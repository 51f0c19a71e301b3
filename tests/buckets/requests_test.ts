// What only a real S3-compatible server can confirm: signatures, the pages of a listing, and its errors.

import { assertEquals, assertRejects } from "@std/assert";
import { BucketServer } from "../support/harness/bucket_server.ts";
import { LINUX, needs } from "../support/needs.ts";
import { contentOf, openTarget } from "../server/bucket/targets.ts";
import { OBJECT_BYTES } from "../../server/backups/bucket_target.ts";

/** More than the 1,000 objects of a page. */
const FILES = 1_010;

Deno.test("[system] MinIO serves all requests of a target", needs(LINUX, "minio"), async () => {
  await using server = await BucketServer.start("minio");
  await checkFiles(server.envOf("a.b/c_d"));
  await checkFailures(server.envOf("store"));
});

Deno.test("[system] SeaweedFS serves all requests of a target", needs(LINUX, "weed"), async () => {
  await using server = await BucketServer.start("weed");
  await checkFiles(server.envOf("a.b/c_d"));
  await checkFailures(server.envOf("store"));
});

async function checkFiles(env: Record<string, string>): Promise<void> {
  const [writer, reader] = [openTarget(env), openTarget(env)];
  assertEquals([await reader.list(""), await reader.list("log/")], [[], []]);
  const names = Array.from({ length: FILES }, (_, at) => `raftkv-${at}.log`).sort();
  for (const name of names) await writer.put(`${writer.location}/log/${name}`, [Uint8Array.of(1)]);
  assertEquals((await reader.list("log/")).map(({ name }) => name).sort(), names);

  const path = `${writer.location}/raftkv-large.backup`;
  await writer.put(path, [Uint8Array.of(1), new Uint8Array(OBJECT_BYTES), Uint8Array.of(2)]);
  const content = await contentOf(reader, path);
  assertEquals([content.length, content[0], content.at(-1)], [OBJECT_BYTES + 2, 1, 2]);
  await writer.remove(path);
  await assertRejects(() => contentOf(reader, path), Error, "It is missing");
  // Another member has removed the same objects.
  await reader.remove(path);
  assertEquals(await reader.list(""), []);
}

async function checkFailures(env: Record<string, string>): Promise<void> {
  const cases: readonly [Record<string, string>, string][] = [
    [{ RAFTKV_BACKUP_SECRET_ACCESS_KEY: "wrong" }, "The secret of the access key is wrong"],
    [{ RAFTKV_BACKUP_ACCESS_KEY_ID: "wrong" }, "The provider does not know the access key"],
    [{ RAFTKV_BACKUP_URL: "s3://missing/store" }, "Create the bucket, or correct --backup-url"],
  ];
  for (const [change, message] of cases) {
    const target = openTarget({ ...env, ...change });
    for (const folder of ["", "log/"] as const) {
      await assertRejects(() => target.list(folder), Error, message);
    }
  }
}
