// Writes a set of backups: `deno task record backups COMMIT ARCHIVE`.
//
// A store of one node copies itself to a directory and a bucket: a backup, and the log of two terms.
// `lost/` has both targets after that. The node then loses its disk, restores the store, and takes
// another write. `restored/` has the targets and the data directory after that.

import { dirname } from "node:path";
import { assertEquals } from "@std/assert";
import type { openKv } from "@raftkv/denokv";
import { runOrThrow } from "../../tools/run.ts";
import { momentBetween } from "../cli/commands/snapshot/backed_up_store.ts";
import { FakeS3 } from "../support/fake_s3.ts";
import { GoldenArchiveWriter } from "../support/harness/golden_archive.ts";
import { Ports } from "../support/harness/ports.ts";
import { ServedNode } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { type BackupFacts, bucketFlagsOf } from "./golden_backups.ts";
import { fillDatabase, TEN_YEARS_MS } from "./golden_database.ts";
import { ask, note } from "./noted.ts";
import { ODD_KEYS, VALUES } from "./odd_content.ts";
import { importBundled, unpackRelease } from "./release.ts";

const [commit = "", path = ""] = Deno.args;
if (path === "") {
  console.error("Usage: deno task record backups COMMIT ARCHIVE");
  Deno.exit(2);
}

/** The second line has white space around it, and characters beyond ASCII. */
const secrets = `${crypto.randomUUID()}\n  größer 🔑 ${crypto.randomUUID()} \n`;
const backupKey = crypto.randomUUID();
const token = crypto.randomUUID();

using files = new TemporaryDirectory();
using ports = new Ports();
await using s3 = new FakeS3();
const archive = new GoldenArchiveWriter();
const main = unpackRelease(commit, `${files.path}/release`);
const then: { openKv: typeof openKv } = await importBundled(main, "client/denokv/mod.ts");
const url = `http://127.0.0.1:${ports.numbers[0]}`;
const secretFile = files.write("secret", secrets);
const backupDir = `${files.path}/backups`;
const targets = Object.entries({
  "backup-dir": backupDir,
  ...bucketFlagsOf(s3, { files, backupKey }),
}).flatMap(([name, value]) => [`--${name}`, value]);
await using node = new ServedNode({
  id: "n1",
  url,
  dataDir: `${files.path}/n1`,
  origin: [],
  flags: ["--secret-file", secretFile, "--root-token-file", files.write("token", token)],
  runtimeFlags: ["--allow-all"],
  main,
  credentials: { token },
});

node.start();
await writePart("snapshot");
await node.stop();

const lostStoreId = await startWithTargets();
await writePart("log");
const moment = await momentBetween();
await node.stop();

await startWithTargets();
await node.client.put("latest", "of the lost store");
await noteContents();
await node.stop();
await addTargets("lost");

await Deno.remove(node.dataDir, { recursive: true });
const storeId = await startWithTargets(["--restore", lostStoreId]);
await node.client.put("latest", "of the restored store");
await node.stop();
await addTargets("restored");
await archive.addDirectory("restored/n1", node.dataDir);

const ca = await runOrThrow(Deno.execPath(), [
  "run",
  "-A",
  main,
  "ca",
  "--secret-file",
  secretFile,
]);
const facts: BackupFacts = { secrets, ca, backupKey, token, lostStoreId, moment, storeId };
archive.addText("facts.json", JSON.stringify(facts));
await Deno.mkdir(dirname(path), { recursive: true });
await archive.save(path);

/** Waits until both targets have a backup of the node's store, and returns its id. */
function startWithTargets(flags: readonly string[] = []): Promise<string> {
  node.start([...targets, ...flags]);
  return until("a backup in each target", async () => {
    const { storeId, nodes: [own] } = await node.client.status();
    return Boolean(own?.host?.bucket?.count && own.host.backups?.count) && storeId;
  });
}

/** Writes keys, a lease, a role with a token, entries of Deno KV, and messages of each kind. */
async function writePart(part: string): Promise<void> {
  const kv = node.client;
  const headers = { authorization: `Bearer ${token}` };
  await until("a leader", () => kv.leader());
  for (const [place, key] of ODD_KEYS.entries()) {
    const body = `{"value":${VALUES[(place + part.length) % VALUES.length]}}`;
    assertEquals(
      (await ask(url, {
        method: "PUT",
        path: `/v1/key?key=${encodeURIComponent(key)}`,
        headers,
        body,
      })).status,
      200,
    );
  }
  await kv.put(`${part}/leased`, 1, { ttl: TEN_YEARS_MS / 1_000 });
  await kv.auth.putRole(part, { read: [`${part}/`] });
  await kv.auth.createToken(part, { roles: [part] });
  await using database = await then.openKv({ endpoints: [url], token });
  await fillDatabase(database, part);
  await database.enqueue(`${part} ready`);
  await database.enqueue(`${part} named`, { messageId: part });
  await database.enqueue(`${part} delayed`, { delay: 86_400_000 });
}

async function noteContents(): Promise<void> {
  const headers = { authorization: `Bearer ${token}` };
  let lines = "";
  for (const path of ["/v1/kv?limit=1000", "/v1/leases", "/v1/auth", "/v1/roles", "/v1/tokens"]) {
    lines += await note(url, { path, headers });
  }
  archive.addText("noted.ndjson", lines);
}

async function addTargets(folder: string): Promise<void> {
  await archive.addDirectory(`${folder}/directory`, backupDir);
  for (const [name, { bytes }] of s3.objects) archive.addBytes(`${folder}/bucket/${name}`, bytes);
}
