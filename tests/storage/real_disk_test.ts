// Real processes on real file systems that fail, fill up and lose unsynced writes. A test that this
// machine cannot run is skipped with a reason. Longer: `deno task stress disk --kills 500 --cuts
// 100`.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { copy } from "@std/fs/copy";
import { pcg32, type Random } from "@raftkv/core/random";
import { openStore } from "@raftkv/storage";
import { entriesOf } from "../support/storage/fixtures.ts";
import { DEATH_KINDS } from "./real_disk/dying_vfs.ts";
import { facility, mountForgetfulDisk, mountSmallDisk, useStrace } from "./real_disk/facilities.ts";
import { Writer } from "./real_disk/writer_process.ts";
import { IDENTITY } from "./workload.ts";
import { needs } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

const asked = parseArgs(Deno.args, { string: ["kills", "cuts"] });
const KILLS = Number(asked.kills ?? 14);
const CUTS = Number(asked.cuts ?? 8);
const BATCHES = 25;

const FORGETFUL_DISK = await facility(mountForgetfulDisk);
const STRACE = await facility(useStrace);
const SMALL_DISK = await facility(() => mountSmallDisk(48));

Deno.test("kill -9 at any operation loses nothing that was acknowledged", heavy, async () => {
  const path = await Deno.makeTempDir();
  const life = new Life(path, pcg32(1));
  for (let cycle = 0; cycle < KILLS; cycle++) await life.runAndKill(cycle);
  await life.checkAll();
  await Deno.remove(path, { recursive: true });
  console.log(`${KILLS} kills, ${life.promised} entries acknowledged, none lost`);
});

Deno.test(
  "a directory restored from an earlier copy has the writes acknowledged before the copy, and accepts more",
  heavy,
  async () => {
    const root = await Deno.makeTempDir();
    const [path, before] = [`${root}/data`, `${root}/before`];
    const life = new Life(path, pcg32(3));
    await life.runAndKill(0);
    const { promised } = life;
    await copy(path, before);
    for (let cycle = 1; cycle < 4; cycle++) await life.runAndKill(cycle);
    await Deno.remove(path, { recursive: true });
    await Deno.rename(before, path);
    await checkDirectory(path, promised);
    await using next = new Writer({ path });
    await next.hasPromised(BATCHES);
    await next.kill();
    assert(next.promised > promised, next.errors);
    await checkDirectory(path, next.promised);
    await Deno.remove(root, { recursive: true });
  },
);

Deno.test(
  "a second process on the same directory exits with DirectoryInUseError, and the first keeps writing",
  heavy,
  async () => {
    const path = await Deno.makeTempDir();
    await using first = new Writer({ path });
    await first.hasPromised(BATCHES);
    await using second = new Writer({ path });
    assertEquals((await second.ended()).code, 1);
    assertStringIncludes(second.errors, "DirectoryInUseError");
    const { promised } = first;
    await first.until(() => first.promised > promised + BATCHES);
    await first.kill();
    await checkDirectory(path, first.promised);
    await Deno.remove(path, { recursive: true });
  },
);

Deno.test(
  "[system] power cuts that drop unsynced data lose no acknowledged write",
  needs(FORGETFUL_DISK),
  async () => {
    await using disk = await mountForgetfulDisk();
    const life = new Life(disk.path, pcg32(2));
    for (let cycle = 0; cycle < CUTS; cycle++) {
      await life.runAndKill(cycle);
      disk.cutPower();
    }
    await life.checkAll();
    console.log(`${CUTS} power cuts, ${life.promised} entries acknowledged, none lost`);
  },
);

Deno.test(
  "[system] no acknowledged write is lost after a failed fsync, a restart and then a power cut",
  needs(FORGETFUL_DISK),
  async () => {
    await using disk = await mountForgetfulDisk();
    let promised = 0;
    for (let cycle = 0; cycle < 3; cycle++) {
      await using failing = new Writer({ path: disk.path });
      await failing.hasPromised(7 + cycle);
      disk.failSync();
      assertEquals((await failing.ended()).code, 1, failing.errors);
      // The machine keeps running, so the written bytes are still readable.
      await using next = new Writer({ path: disk.path });
      await next.hasPromised(3);
      await next.kill();
      promised = next.promised;
      assert(promised > failing.promised, next.errors);
      disk.cutPower();
      await checkDirectory(disk.path, promised);
    }
  },
);

Deno.test(
  "[system] the test file system's simulated power cut really drops unsynced data",
  needs(FORGETFUL_DISK),
  async () => {
    await using disk = await mountForgetfulDisk();
    const synced = await Deno.open(`${disk.path}/synced`, { create: true, write: true });
    synced.writeSync(Uint8Array.of(1, 2, 3));
    await synced.syncData();
    const directory = await Deno.open(disk.path);
    await directory.sync();
    synced.writeSync(Uint8Array.of(4));
    await Deno.writeFile(`${disk.path}/unsynced`, Uint8Array.of(1));
    synced.close();
    directory.close();
    disk.cutPower();
    assertEquals(Array.from(Deno.readDirSync(disk.path), ({ name }) => name), ["synced"]);
    assertEquals(await Deno.readFile(`${disk.path}/synced`), Uint8Array.of(1, 2, 3));
  },
);

Deno.test(
  "[system] a failed fdatasync ends the process with the I/O error and loses no acknowledged write",
  needs(STRACE),
  async () => {
    for (const number of [1, 2, 9, 40]) {
      const path = await Deno.makeTempDir();
      const inject = `inject=fdatasync:error=EIO:when=${number}`;
      const under = [
        "strace",
        "-f",
        "-qq",
        "-o",
        "/dev/null",
        "-e",
        "trace=fdatasync",
        "-e",
        inject,
      ];
      await using writer = new Writer({ path, under });
      const { code } = await writer.ended();
      assertEquals(code, 1);
      const last = number === 1 ? writer.errors.trim().split("\n")[0] : writer.lines.at(-1);
      assert(last?.includes("Input/output error (os error 5)"), `${number}: ${last}`);
      await checkDirectory(path, writer.promised);
      await Deno.remove(path, { recursive: true });
    }
  },
);

Deno.test(
  "[system] a full disk rejects writes without losing any, and writing resumes once there is space",
  needs(SMALL_DISK),
  async () => {
    await using disk = await mountSmallDisk(48);
    await using writer = new Writer({ path: disk.path });
    await writer.until(() => writer.lines.includes("full"));
    assert(writer.lines.includes("full"), writer.errors);
    const before = writer.promised;
    await disk.resize(1_024);
    await writer.until(() => writer.promised > before + 300);
    assert(writer.promised > before + 300, writer.errors);
    await writer.kill();
    await checkDirectory(disk.path, writer.promised);
  },
);

/** A directory that one writer after another works on. */
class Life {
  promised = 0;
  readonly #path: string;
  readonly #random: Random;

  constructor(path: string, random: Random) {
    this.#path = path;
    this.#random = random;
  }

  /** Runs a writer until it dies at its failpoint, or kills it after some batches. */
  async runAndKill(cycle: number): Promise<void> {
    const kind = DEATH_KINDS[cycle % DEATH_KINDS.length]!;
    const moment = this.#random() < 0.5 ? "before" : "after";
    const die = `${moment}:${kind}:${1 + Math.floor(this.#random() * 12)}`;
    await using writer = new Writer({ path: this.#path, die });
    await writer.hasPromised(BATCHES);
    await writer.kill();
    assertEquals(writer.errors, "", die);
    this.#check(writer.found, die);
    this.promised = Math.max(this.promised, writer.promised);
  }

  async checkAll(): Promise<void> {
    await checkDirectory(this.#path, this.promised);
  }

  #check(found: number | null, die: string): void {
    if (found === null) return;
    assert(found >= this.promised, `${die}: ${found} of ${this.promised} entries are left`);
  }
}

/** Opens a directory and checks that it holds all acknowledged writes, and no others. */
async function checkDirectory(path: string, promised: number): Promise<void> {
  const store = await openStore(path, IDENTITY);
  const { base, entries } = store.recovered;
  // The store is closed in any case: a disk in use cannot be unmounted.
  await store.close();
  const last = base.index + entries.length;
  assertEquals(entries, entriesOf(1, { first: base.index + 1, last }));
  assert(last >= promised, `${last} of ${promised} entries are left`);
}
