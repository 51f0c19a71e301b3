// The backup directory, the bucket, the restore and the derived CA of earlier releases, with today's
// code. `deno task record backups COMMIT ARCHIVE` wrote each set, and its files never change.

import { assertEquals, assertRejects } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { deriveCa } from "@raftkv/embed";
import { ConfigError } from "@raftkv/server";
import { drain } from "../support/client/failed_messages.ts";
import { FakeS3 } from "../support/fake_s3.ts";
import { GoldenArchive } from "../support/harness/golden_archive.ts";
import { type Flags, InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";
import { type BackupFacts, bucketFlagsOf } from "./golden_backups.ts";
import { assertDatabase } from "./golden_database.ts";
import { BACKUP_SETS } from "./golden_set.ts";
import { assertAsNoted, readNoted } from "./noted.ts";

/** The revision of the whole store, which a restore raises. */
const REVISIONS = ["revision", "raftkv-revision"];

for (const commit of BACKUP_SETS) {
  const set = new GoldenArchive(`backups/${commit}`);
  const facts: BackupFacts = JSON.parse(set.text("facts.json")!);
  const { lostStoreId, storeId, token } = facts;

  Deno.test(`${commit}: a secret gives the CA that an earlier release derived from it`, () => {
    assertEquals(deriveCa(facts.secrets), facts.ca);
  });

  for (const kind of ["directory", "bucket"] as const) {
    Deno.test(
      `${commit}: the backup and the log in a ${kind} of an earlier release restore whole, and to a moment`,
      heavy,
      async () => {
        await using machine = await openMachine(set, `lost/${kind}`, facts);
        const { url } = await machine.start({ restore: lostStoreId });
        for (const noted of readNoted(set.text("noted.ndjson")!)) {
          await assertAsNoted(url, { ...noted, passing: REVISIONS });
        }
        await assertDatabase(url, token);
        await assertMessages(url, token);
        await machine.site.stop("n1");

        const earlier = await machine.start({ restore: `${lostStoreId}@${facts.moment}` });
        assertEquals(await earlier.kv.get("latest"), null);
        await assertDatabase(earlier.url, token);
      },
    );

    Deno.test(
      `${commit}: a restore by an earlier release is not repeated, and its log in a ${kind} goes on`,
      heavy,
      async () => {
        await using machine = await openMachine(set, `restored/${kind}`, facts);
        const { site, start } = machine;
        const again = { restore: lostStoreId };
        await assertRejects(() => start(again), ConfigError, `before, as the store ${storeId}`);

        await set.unpack("restored/n1", site.path("n1"));
        const { kv } = await start(again);
        assertEquals((await kv.status()).storeId, storeId);
        await kv.put("today", true);
        await site.wipe("n1");

        const next = await start({ restore: storeId });
        assertEquals((await next.kv.get("latest"))?.value, "of the restored store");
        assertEquals((await next.kv.get("today"))?.value, true);
        await assertDatabase(next.url, token);
      },
    );
  }
}

/** Returns a machine without a data directory, whose only target has the files of a folder of the set. */
async function openMachine(
  set: GoldenArchive,
  folder: string,
  { secrets, backupKey, token }: BackupFacts,
) {
  await using owned = new AsyncDisposableStack();
  const s3 = owned.use(new FakeS3());
  const site = owned.use(new InProcessCluster({ security: "none" }));
  const { files } = site;
  const isBucket = folder.endsWith("/bucket");
  if (isBucket) {
    for (const { name, bytes } of set.filesIn(folder)) {
      s3.objects.set(name, { bytes, modifiedMs: Date.now() });
    }
  } else await set.unpack(folder, site.path("backups"));
  const settings = {
    "secret-file": files.write("secret", secrets),
    "root-token-file": files.write("token", token),
    ...isBucket ? bucketFlagsOf(s3, { files, backupKey }) : { "backup-dir": site.path("backups") },
  };
  const start = async (flags: Flags) => {
    const node = await site.startAt("n1", { ...settings, ...flags });
    return { url: node.url, kv: site.connect(node, { token }) };
  };
  return Object.assign(owned.move(), { site, start });
}

/** Checks that a listener gets the recorded messages. The delayed ones may be due by now. */
async function assertMessages(url: string, token: string): Promise<void> {
  await using database = await openKv({ endpoints: [url], token, timeoutMs: 60_000 });
  await database.runDelayed({ all: true });
  const recorded = ["log", "snapshot"]
    .flatMap((part) => ["delayed", "named", "ready"].map((kind) => `${part} ${kind}`));
  assertEquals((await drain(database)).sort(), recorded);
}
