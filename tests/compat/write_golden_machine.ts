// Writes a golden set of a program's own state machine: `deno task record machine COMMIT ARCHIVE`.
//
// Three members run `journal.ts`, and each stage has accepted and refused commands. The first stage runs
// with two members. Then the third connects, and the program changes to its version 2. The members end
// up different, so that the hashes which the release saved meet those that a later release computes from
// the log:
//
// - n1 has no snapshot. It is killed before the last stage, and is behind.
// - n2 has a snapshot, and two stages in the log after it. It is killed at the end.
// - n3 stops cleanly. That saves a snapshot of the last state.

import { dirname } from "node:path";
import { assertEquals } from "@std/assert";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { MACHINE_MEMBERS, MACHINE_SECRET, machineOptionsOf } from "./golden_set.ts";
import type { JournalCommand, Receipt } from "./journal.ts";
import { installJournal, JournalProcess } from "./journal_process.ts";
import { GoldenArchiveWriter } from "../support/harness/golden_archive.ts";
import { unpackRelease } from "./release.ts";

const [commit = "", path = ""] = Deno.args;
if (path === "") {
  console.error("Usage: deno task record machine COMMIT ARCHIVE");
  Deno.exit(2);
}

const SNAPSHOT_LOG_BYTES = 30_000;

await Deno.mkdir(dirname(path), { recursive: true });
const archive = new GoldenArchiveWriter();
using directory = new TemporaryDirectory();
await using processes = new AsyncDisposableStack();
const release = `${directory.path}/release`;
unpackRelease(commit, release);
await installJournal(release);
const members = new Map<string, JournalProcess>();
const receipts: Receipt[] = [];

// The first election needs all members.
for (const id of Object.keys(MACHINE_MEMBERS)) await restart(id, [1]);
await propose("n3", { name: "first" });
await kill("n3");
await writeStage("two members");
await restart("n3", [1]);
await writeStage("three members");
await changeVersion();
await propose("n2", { name: "large", padding: "x".repeat(4 * SNAPSHOT_LOG_BYTES) });
await until("the snapshots", () => hasSnapshot("n2") && hasSnapshot("n3"));
await writeStage("after the snapshot");
await kill("n1");
await writeStage("missed by one");

const headers = { Authorization: `Bearer ${MACHINE_SECRET}` };
await archive.addBackup(MACHINE_MEMBERS.n2, headers);
await kill("n2");
await members.get("n3")!.stop();
assertEquals(hasSnapshot("n1"), false);
for (const id of Object.keys(MACHINE_MEMBERS)) {
  await archive.addDirectory(id, `${directory.path}/${id}`);
}
const lines = receipts.map((receipt) => `${JSON.stringify(receipt)}\n`);
archive.addText("receipts.ndjson", lines.join(""));
await archive.save(path);

/** Starts a member. One that runs is killed first, since a clean stop would save a snapshot. */
async function restart(id: string, versions: readonly number[]): Promise<void> {
  await kill(id);
  const settings = id === "n1" ? {} : { "snapshot-log-bytes-min": SNAPSHOT_LOG_BYTES };
  const options = { ...machineOptionsOf(id, directory.path), settings, versions };
  members.set(id, processes.use(new JournalProcess(release, options)));
}

async function kill(id: string): Promise<void> {
  await members.get(id)?.kill();
  members.delete(id);
}

async function propose(id: string, command: JournalCommand): Promise<void> {
  const receipt = await members.get(id)!.propose(command);
  assertEquals(receipt === null, command.refusal !== undefined, command.name);
  if (receipt !== null) receipts.push(receipt);
}

/** Proposes both kinds of refused commands, and then an accepted one through each running member. */
async function writeStage(stage: string): Promise<void> {
  await until(
    "a leader",
    async () => (await fetch(`${MACHINE_MEMBERS.n2}/readyz`, { method: "HEAD" })).ok,
  );
  for (const refusal of ["throw", "return nothing"] as const) {
    await propose("n2", { name: stage, refusal });
  }
  for (const id of members.keys()) await propose(id, { name: `${stage}, through ${id}` });
}

async function changeVersion(): Promise<void> {
  for (const id of Object.keys(MACHINE_MEMBERS)) {
    await restart(id, [1, 2]);
    await propose(id, { name: `${id} declares version 2` });
  }
  while (receipts.at(-1)!.version < 2) await propose("n2", { name: "waiting for version 2" });
  await writeStage("version 2");
}

function hasSnapshot(id: string): boolean {
  return Deno.readDirSync(`${directory.path}/${id}`).some(({ name }) =>
    /^snapshot-\d+\.bin$/.test(name)
  );
}
