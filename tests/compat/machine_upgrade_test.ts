// A program's own state machine on the last release of RaftKV, and beside today's.

import { assertEquals, assertRejects } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { until } from "../support/harness/until.ts";
import { Places } from "../server/machine/releases.ts";
import { needs } from "../support/needs.ts";
import { type JournalCommand, journalOf, lineOf, type Receipt } from "./journal.ts";
import { installJournal, JournalProcess } from "./journal_process.ts";
import { historyOf, LAST_RELEASE, LAST_RELEASE_CLUSTER_VERSION, withRelease } from "./release.ts";

/** Three commands with it make a snapshot due. */
const PADDING = "x".repeat(400_000);

Deno.test(
  "[system] a custom state machine survives a rolling upgrade from the last release, and a member's downgrade",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ directory }) => upgradeFrom(directory)),
);

async function upgradeFrom(release: string): Promise<void> {
  await installJournal(release);
  await using places = new Places();
  const optionsOf = (at: number) => ({
    ...places.member(at),
    settings: {
      "snapshot-log-bytes-min": 1_048_576,
      "cluster-version-max": LAST_RELEASE_CLUSTER_VERSION,
    },
  });
  const startOld = (at: number, versions = [1]) =>
    places.use(new JournalProcess(release, { ...optionsOf(at), versions }));
  const startNew = async (at: number) =>
    places.use(await RaftKV.openMachine(journalOf([1, 2]), optionsOf(at)));
  const lines: unknown[] = [];
  const write = async (
    member: { propose(command: JournalCommand): Promise<Receipt | null> },
    times: number,
  ) => {
    for (let left = times; left > 0; left--) {
      lines.push(lineOf((await member.propose({ name: `${lines.length}`, padding: PADDING }))!));
    }
  };

  const old = [0, 1, 2].map((at) => startOld(at));
  for (const program of old) await write(program, 2);
  await until(
    "old snapshots",
    () => [0, 1].every((at) => places.filesOf("snapshot", at).length > 0),
  );
  const upgraded: Awaited<ReturnType<typeof startNew>>[] = [];
  for (const at of [0, 1]) {
    await old[at]!.stop();
    upgraded.push(await startNew(at));
    await write(upgraded[at]!, 1);
    assertEquals(await old[2]!.propose({ name: "refused", refusal: "throw" }), null);
    await write(old[2]!, 1);
  }

  // The old member falls so far behind that it gets a snapshot of today's release.
  await old[2]!.stop();
  await write(upgraded[0]!, 10);
  const last = startOld(2);
  await write(last, 1);
  await last.stop();
  assertEquals(upgraded[0]!.version, 1);

  upgraded.push(await startNew(2));
  await until("version 2", () => upgraded.every(({ version }) => version === 2));
  await write(upgraded[2]!, 1);
  for (const group of upgraded) assertEquals(await group.query(), lines);

  // The release reads today's files, but only a program with version 2 can use them.
  await upgraded[2]!.close();
  await assertRejects(() => startOld(2).propose({ name: "a" }), Error, "MachineVersionError");
  const downgraded = startOld(2, [1, 2]);
  await write(downgraded, 1);
  await downgraded.stop();
  assertEquals(await upgraded[0]!.query(), lines);
  assertEquals(places.errors, []);
}
