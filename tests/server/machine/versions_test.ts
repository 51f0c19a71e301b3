// The versions of a program's own machine, alone and in a cluster that is upgraded node by node.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { decodeMachineEntry } from "@raftkv/core/machine";
import type { LogIndex, Term } from "@raftkv/core/raft";
import { MachineVersionError, RaftKV } from "@raftkv/embed";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { heavy } from "../../support/heavy.ts";
import { slow } from "../../support/needs.ts";
import { accountOf, Places, SECRET, shellAt, versionEntryOf } from "./releases.ts";

Deno.test("state machine versions must be consecutive ascending positive integers", () => {
  for (const versions of [[], [0, 1], [2, 1], [1, 3], [1.5], 2]) {
    assertThrows(() => accountOf(versions as number[]), RangeError, "such as [1, 2]");
  }
});

Deno.test("a command of an older machine version is refused once a newer version has been applied", () => {
  const defined = accountOf([1, 2]);
  const machine = defined.create();
  const at = { index: 1 as LogIndex, term: 1 as Term, timeMs: 1 };
  const kinds = [1, 2, 1].map((version) =>
    machine.apply({ ...at, kind: "command", payload: defined.encode(10, { version }) }).kind
  );
  assertEquals([kinds, machine.state], [["applied", "applied", "refused"], 79]);
});

/** Returns the cluster and machine versions that the leader of a new cluster proposes, if any. */
function proposedVersions(declared: readonly number[], machineVersion: number): number[] | null {
  const time = { term: 1, timeMs: 1, stateVersion: 10, machineVersion, random: () => 0.5 };
  const payload = accountOf(declared).create().maintenance!(time);
  const entry = payload && decodeMachineEntry(payload);
  return entry?.kind === "set_version" ? [entry.clusterVersion, entry.version] : null;
}

Deno.test("while a report is missing, a leader raises the cluster version and keeps the machine version", () => {
  assertEquals(proposedVersions([1, 2], 0), [10, 1]);
  assertEquals(proposedVersions([1, 2], 2), [10, 2]);
});

Deno.test("a program that lacks the current machine version proposes no rise until all members report a later one", () => {
  assertEquals([0, 1, 2].map((reported) => proposedVersions([2], reported)), [null, null, [10, 2]]);
});

Deno.test("a program that lacks the current machine version applies an entry that raises only the cluster version", () => {
  const machine = accountOf([2]).create();
  machine.apply(versionEntryOf(10));
  assertEquals([machine.revision, machine.version], [1, 1]);
});

Deno.test(
  "a custom machine's cluster keeps its machine version until all members declare the next one",
  heavy,
  async () => {
    await using places = new Places();
    const open = async (at: number) =>
      places.use(await RaftKV.openMachine(accountOf([1, 2]), places.member(at)));
    const groups = await Promise.all([0, 1].map(open));
    const old = places.use(await RaftKV.openMachine(accountOf([1]), places.member(2)));
    const versions = async () => {
      const status = JSON.parse((await shellAt(places.urlOf(0))("status --json")).stdout);
      return [status.clusterVersion, status.machineVersion];
    };
    assertEquals(await old.propose(1), 1);
    await until("cluster version 11", async () => (await versions())[0] === 11);
    await old.close();
    assertEquals([await groups[1]!.propose(1), await versions()], [1, [11, 1]]);
    groups.push(await open(2));
    await until("machine version 2", () => groups.every(({ version }) => version === 2));
    assertEquals([await groups[2]!.propose(1), await versions()], [2, [11, 2]]);
  },
);

Deno.test("after a crash and an upgrade, logged commands replay under their old version and new ones use the next", async () => {
  await using places = new Places();
  {
    await using group = await RaftKV.openMachine(accountOf([1]), places.alone());
    assertEquals(await group.propose(10), 1);
  }
  removeSnapshots(places);
  await assertRejects(
    () => RaftKV.openMachine(accountOf([2]), places.alone()),
    MachineVersionError,
    "Declare version 1 too",
  );
  {
    await using group = await RaftKV.openMachine(accountOf([1, 2]), places.alone());
    assertEquals([await group.propose(10), group.version, await group.query()], [2, 2, 79]);
  }
  await using group = await RaftKV.openMachine(accountOf([2]), places.alone());
  assertEquals([await group.propose(10), await group.query()], [2, 68]);
});

Deno.test("openMachine throws MachineVersionError if it lacks the version used by the snapshot or log", async () => {
  await using places = new Places();
  {
    await using group = await RaftKV.openMachine(accountOf([2]), places.alone());
    assertEquals(await group.propose(10), 2);
  }
  const openOld = () => RaftKV.openMachine(accountOf([1]), places.alone());
  const remedy = "Start a release that declares version 2";
  await assertRejects(openOld, MachineVersionError, remedy);
  removeSnapshots(places);
  await assertRejects(openOld, MachineVersionError, remedy);
  await using group = await RaftKV.openMachine(accountOf([2]), places.alone());
  assertEquals(await group.query(), 89);
});

/** Leaves the directory as a crash would have. */
function removeSnapshots(places: Places): void {
  for (const name of places.filesOf("snapshot")) Deno.removeSync(`${places.root}/0/${name}`);
}

Deno.test(
  "[system] a machine version activates once all members declare it, and a joining node needs only that version",
  slow,
  async () => {
    await using places = new Places();
    const open = async (at: number, versions: readonly number[]) =>
      places.use(await RaftKV.openMachine(accountOf(versions), places.member(at)));
    const groups = await Promise.all([0, 1, 2].map((at) => open(at, [1])));
    const restart = async (at: number, versions: readonly number[]) => {
      await groups[at]!.close();
      return groups[at] = await open(at, versions);
    };
    for (const at of [0, 1]) assertEquals(await (await restart(at, [1, 2])).propose(1), 1);
    const env = { RAFTKV_ENDPOINTS: places.urlOf(0), RAFTKV_TOKEN: SECRET };
    const line = "version 1 of the state machine; version 2 waits for n3\n";
    await until(line, async () => (await raftkv(["status"], { env })).stdout.includes(line));
    await restart(2, [1, 2]);
    await until("version 2", () => groups.every(({ version }) => version === 2));
    assertEquals([await groups[0]!.propose(1), await groups[2]!.query()], [2, 96]);

    for (const at of [0, 1, 2]) await (await restart(at, [2])).query();
    const join = (at: number, versions: readonly number[]) =>
      RaftKV.openMachine(accountOf(versions), {
        ...places.listening(at),
        join: [places.urlOf(0)],
      });
    const outdated = places.use(await join(3, [1]));
    await assertRejects(() => outdated.node.finished, MachineVersionError);
    const query = () => outdated.query(undefined, { consistency: "stale" });
    await assertRejects(query, ApiError, "The node has ended: The data has version 2");
    assertEquals(await places.use(await join(3, [2])).query(), 96);
  },
);

Deno.test(
  "[system] a new cluster whose machine lacks version 1 rejects commands until all members have connected",
  slow,
  async () => {
    await using places = new Places();
    const open = async (at: number) =>
      places.use(await RaftKV.openMachine(accountOf([2]), places.member(at)));
    const [first] = await Promise.all([0, 1].map(open));
    const propose = () => first!.propose(1, { timeoutMs: 500 });
    const { outcome } = await assertRejects(propose, ApiError);
    assertEquals(outcome, "not_applied");
    await open(2);
    assertEquals(await first!.propose(1), 2);
  },
);
