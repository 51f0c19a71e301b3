// Backups from nodes that run a newer release than the command line.

import { createHash } from "node:crypto";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { concatBytes } from "@raftkv/core/bytes";
import { KvStateMachine } from "@raftkv/core/kv";
import { BackupReader, encodeBackup } from "@raftkv/storage/backup";
import { checkBackup } from "../../../../cli/commands/snapshot/check_backup.ts";
import { withFormatVersion } from "../../../support/storage/fixtures.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";

const STATE = concatBytes([...new KvStateMachine().snapshot()]);
/** The version of a store's state follows the length of its first frame. */
const VERSION_OFFSET = 4;

async function backupOf(state: Uint8Array): Promise<Uint8Array> {
  const reader = new BackupReader("backup", () => {});
  await withNode(async ({ command }) =>
    reader.push((await command("snapshot save -")).stdoutBytes)
  );
  return concatBytes([...encodeBackup(reader.header!, [state])]);
}

function sha256Of(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Runs `snapshot save` against a server that sends these bytes. */
async function save(backup: Uint8Array, ...args: string[]) {
  const headers = { "content-type": "application/octet-stream" };
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(backup.slice(), { headers }),
  );
  return await raftkv([
    "snapshot",
    "save",
    ...args,
    "--node",
    `http://127.0.0.1:${server.addr.port}`,
  ]);
}

const NEWER = [{
  what: "store",
  create: () => backupOf(STATE.with(VERSION_OFFSET, 99)),
  words: "its state (cluster version 99)",
  unchecked: ["state"],
}, {
  what: "state machine",
  create: () => backupOf(Uint8Array.of(...new TextEncoder().encode("RaftKVsm"), 99, 1, 2, 3)),
  words: "its state (cluster version 99)",
  unchecked: ["state"],
}, {
  what: "header",
  async create() {
    const body = concatBytes([withFormatVersion(9, await backupOf(STATE)), Uint8Array.of(1, 2, 3)]);
    return concatBytes([body, Uint8Array.fromHex(sha256Of(body))]);
  },
  words: "its header (format 9) and its state",
  unchecked: ["header", "state"],
}];

for (const { what, create, words, unchecked } of NEWER) {
  Deno.test(`a backup with a newer ${what} format is saved with a note, but inspect and restore reject it`, async () => {
    using folder = new TemporaryDirectory();
    const file = `${folder.path}/backup`;
    const backup = await create();
    const saved = await save(backup, file);
    assertStringIncludes(saved.stderr, `could not check ${words}`);
    assertEquals([saved.code, Deno.readFileSync(file)], [0, backup]);

    const streamed = await save(backup, "-", "--json");
    const report = JSON.parse(streamed.stderr);
    assertEquals([report.unchecked, report.sha256, streamed.stdoutBytes], [
      unchecked,
      sha256Of(backup),
      backup,
    ]);

    const env = {
      RAFTKV_DATA: `${folder.path}/n1`,
      RAFTKV_ID: "n1",
      RAFTKV_CLUSTER: "n1=http://127.0.0.1:1",
    };
    for (const verb of ["inspect", "restore"]) {
      const { code, stderr } = await raftkv(["snapshot", verb, file, "--json"], { env });
      assertEquals([code, JSON.parse(stderr).error.code], [1, "newer_release"]);
    }
    assertEquals([...Deno.readDirSync(folder.path)].length, 1);
  });

  Deno.test(`checkBackup detects any changed or missing byte in a backup with a newer ${what} format`, async () => {
    const backup = await create();
    const verdictOf = (bytes: Uint8Array) => {
      const pieces = ReadableStream.from([
        bytes.slice(0, 9),
        bytes.slice(9, -5),
        bytes.slice(9).slice(-5),
      ]);
      return checkBackup(pieces, { name: "backup", sink: { push() {}, finish() {} } })
        .then(() => "whole", ({ name }) => name);
    };
    assertEquals(await verdictOf(backup), "whole");
    for (const [at, byte] of backup.entries()) {
      for (const damaged of [backup.with(at, byte ^ 8), backup.slice(0, at)]) {
        assertEquals(await verdictOf(damaged), "BackupDamagedError", `byte ${at}`);
      }
    }
    using folder = new TemporaryDirectory();
    const file = folder.write("backup", "yesterday");
    const { code } = await save(backup.slice(0, -1), file);
    assertEquals([code, Deno.readTextFileSync(file)], [5, "yesterday"]);
  });
}

Deno.test("snapshot save rejects a backup with a valid checksum whose state does not load and is not a newer format", async () => {
  for (const state of [STATE.slice(0, -1), STATE.with(VERSION_OFFSET, 0)]) {
    const { code, stderr } = await save(await backupOf(state), "-");
    assertMatch(`${code} ${stderr}`, /^5 .* would not load/);
  }
});
