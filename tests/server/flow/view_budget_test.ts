// The budget of a store's views, with a scratch file that the tests make slow, small or faulty.

import {
  assert,
  assertEquals,
  assertGreater,
  assertLess,
  assertMatch,
  assertRejects,
} from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { type Block, KvStateMachine } from "@raftkv/core/kv";
import { loadedSlices, type WithView } from "@raftkv/core/replica";
import { ViewBudget } from "../../../server/flow/mod.ts";
import { FileReads, type ReadFailure } from "../../../server/flow/disk_reads.ts";
import { READ_HANDLE_COUNT } from "../../../server/flow/scratch_reader.ts";
import type { Host, UnnamedFile } from "../../../server/host/host.ts";
import { systemDisk } from "../../../server/host/system_disk.ts";
import { ManualClock } from "../../support/host.ts";
import { pcg32 } from "../../../core/random.ts";
import { joined, Log, put } from "../../core/kv/apply.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { LINUX, needs } from "../../support/needs.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { unlessWindows } from "../../support/windows.ts";
import { heavy } from "../../support/heavy.ts";

const KEYS = 200;
const VALUE_BYTES = 10_000;
const STORE_BYTES = KEYS * VALUE_BYTES;
const BUDGET_BYTES = 1.25 * STORE_BYTES;
const SLACK_BYTES = STORE_BYTES / 3;

/** A file in memory. */
class FakeFile implements UnnamedFile {
  readonly bytes = new Uint8Array(8 * STORE_BYTES);
  /** While it is set, writes wait for it. */
  hang: PromiseWithResolvers<void> | null = null;
  failsWrites = false;
  unsyncedBytes = 0;
  unsyncedBytesMax = 0;

  /** While it is set, reads wait for it. */
  readHang: PromiseWithResolvers<void> | null = null;
  readError: Error | null = null;
  begunReads = 0;
  pendingReadsMax = 0;
  #pendingReads = 0;
  readonly readers = Array.from({ length: READ_HANDLE_COUNT }, () => ({
    readAt: async (offsetBytes: number, space: Uint8Array) => {
      this.begunReads++;
      this.pendingReadsMax = Math.max(this.pendingReadsMax, ++this.#pendingReads);
      await this.readHang?.promise;
      this.#pendingReads--;
      if (this.readError !== null) throw this.readError;
      space.set(this.bytes.subarray(offsetBytes, offsetBytes + space.length));
      return space.length;
    },
  }));

  async writeAt(offsetBytes: number, bytes: Uint8Array): Promise<void> {
    await this.hang?.promise;
    if (this.failsWrites) throw new Error("Input/output error");
    this.bytes.set(bytes, offsetBytes);
    this.unsyncedBytesMax = Math.max(this.unsyncedBytesMax, this.unsyncedBytes += bytes.length);
  }

  sync = () => Promise.resolve(void (this.unsyncedBytes = 0));
  truncate = (sizeBytes: number) => Promise.resolve(void this.bytes.fill(0, sizeBytes));
  isClosed = false;
  close = () => Promise.resolve(void (this.isClosed = true));
}

/** A full store, with the part of a node that enforces its budget. */
class Node {
  readonly machine = new KvStateMachine();
  readonly file = new FakeFile();
  readonly budget: ViewBudget;
  readonly failures: string[] = [];
  spareBytes = Infinity;
  isDiskFull = false;
  isStalled = false;
  readonly clock = new ManualClock();
  readonly failedReads: ReadFailure[] = [];
  readonly reads = new FileReads("scratch", this.clock, (read) => this.failedReads.push(read));
  resumes = 0;
  /** The most that the state and its views have taken after a cycle. */
  peakBytes = 0;
  readonly #blocks: Block[] = [];
  readonly #log = new Log();
  readonly #random = pcg32(1);

  constructor({ hasDirectory = true } = {}) {
    const host = {
      clock: this.clock,
      disk: { ...systemDisk, openUnnamed: () => Promise.resolve(this.file) },
    } as Pick<Host, "clock" | "disk">;
    const directory = {
      path: "data",
      spareBytes: () => Promise.resolve(this.spareBytes - this.budget.scratchBytes),
      isFull: () => this.isDiskFull,
      reads: this.reads,
      isStalled: () => this.isStalled,
    };
    this.budget = new ViewBudget({
      host,
      machine: this.machine,
      budgetBytes: BUDGET_BYTES,
      slackBytes: SLACK_BYTES,
      directory: hasDirectory ? directory : null,
      onResumed: () => this.resumes++,
      onFailure: (reason) => this.failures.push(reason),
    });
    const { views } = this.machine;
    const addBlock = views.addBlock.bind(views);
    views.addBlock = (sizeBytes) => this.#blocks[this.#blocks.push(addBlock(sizeBytes)) - 1]!;
    for (let key = 0; key < KEYS; key++) this.#put(key);
  }

  /** Overwrites random keys, one in each cycle. Returns how many it did before it had to wait. */
  async overwrite(count = 4 * KEYS): Promise<number> {
    const { machine } = this;
    for (let done = 0; done < count; done++) {
      if (machine.isShortOfMemory) return done;
      this.#put(Math.floor(this.#random() * KEYS));
      this.#log.apply(machine, { kind: "compact", revision: machine.revision });
      await this.cycle();
      const countedBytes = machine.residentBytes + machine.views.keptBytes;
      const blockBytes = this.#blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);
      this.peakBytes = Math.max(this.peakBytes, countedBytes, blockBytes);
    }
    return count;
  }

  /** Changes only the tables on the heap. */
  grantLeases(count: number): void {
    for (let done = 0; done < count; done++) {
      this.#log.apply(this.machine, { kind: "lease_grant", lease: 0, ttlMs: 60_000 });
    }
  }

  async cycle(): Promise<void> {
    this.budget.enforce();
    this.budget.review();
    await new Promise((resolve) => setImmediate(resolve));
  }

  /** Begins a backup, or the node's own snapshot. `read` tells whether it has the right bytes. */
  backUp({ isVital = false } = {}) {
    const expected = joined([...this.machine.snapshot()]).toHex();
    const slices: WithView<Iterable<Uint8Array>> = this.machine.snapshot();
    const view = slices.view!;
    view.isVital = isVital;
    const read = async () =>
      joined(await Array.fromAsync(loadedSlices(slices, view))).toHex() === expected;
    return { view, read };
  }

  assertWithinBudget(): void {
    // A cycle may add a block of the arena before the budget sees it.
    assert(this.peakBytes <= BUDGET_BYTES + SLACK_BYTES + 2 ** 19, `${this.peakBytes}`);
  }

  #put(key: number): void {
    this.#log.commit(this.machine, put(`${key}`, `${this.machine.revision}`.padEnd(VALUE_BYTES)));
  }
}

Deno.test("backups of a store that is overwritten stay within the budget, and no writer waits", async () => {
  const node = new Node();
  const backups = [];
  for (let pass = 0; pass < 3; pass++) {
    backups.push(node.backUp());
    assertEquals(await node.overwrite(), 4 * KEYS);
  }
  node.assertWithinBudget();
  assert(node.budget.scratchBytes > 2 * STORE_BYTES);
  assert(node.file.unsyncedBytesMax <= SLACK_BYTES + 2 ** 20, `${node.file.unsyncedBytesMax}`);
  for (const { read } of backups) assert(await read());
  await node.cycle();
  assertEquals([node.failures, node.machine.views.keptBytes, node.budget.scratchBytes], [[], 0, 0]);
});

Deno.test("a backup keeps the blocks that it shares with a newer one that has ended", async () => {
  const node = new Node();
  const [older, newer] = [node.backUp(), node.backUp()];
  await node.overwrite();
  assert(await newer.read());
  assert(await older.read());
});

Deno.test("if views keep too many copies of the tables on the heap, the oldest readers fail", async () => {
  const node = new Node();
  node.grantLeases(2_000);
  const backups = [];
  while (node.failures.length === 0 && backups.length < 20) {
    backups.push(node.backUp());
    node.grantLeases(300);
    await node.cycle();
  }
  await assertRejects(backups[0]!.read, ApiError, "Too many long reads");
  assert(await backups.at(-1)!.read());
});

const OBSTACLES: Record<string, readonly [prepare: () => Node, reason: RegExp]> = {
  absent: [() => new Node({ hasDirectory: false }), /needs a directory/],
  hung: [() => withNode((node) => node.file.hang = Promise.withResolvers()), /does not keep up/],
  stalled: [() => withNode((node) => node.isStalled = true), /does not respond/],
  failing: [() => withNode((node) => node.file.failsWrites = true), /Input\/output error/],
  "short of room": [() => withNode((node) => node.spareBytes = 0), /no room/],
};

function withNode(change: (node: Node) => void): Node {
  const node = new Node();
  change(node);
  return node;
}

for (const [state, [prepare, reason]] of Object.entries(OBSTACLES)) {
  Deno.test(`if the scratch file is ${state}, the oldest reader fails first, and no writer waits`, async () => {
    const node = prepare();
    const older = node.backUp();
    while (older.view.failure === null) assertEquals(await node.overwrite(1), 1);
    const newer = node.backUp();
    await node.overwrite(1);
    assert(await newer.read());
    const error = await assertRejects(older.read, ApiError);
    assertEquals(error.code, "overloaded");
    assertMatch(error.message, reason);
    node.assertWithinBudget();
  });

  Deno.test(`if the scratch file is ${state}, writers wait for the node's own snapshot`, async () => {
    const node = prepare();
    const snapshot = node.backUp({ isVital: true });
    assert(await node.overwrite() < 4 * KEYS);
    node.assertWithinBudget();
    assert(await snapshot.read());
    await node.cycle();
    assertEquals([node.machine.isShortOfMemory, node.resumes, node.failures], [false, 1, []]);
  });
}

Deno.test("writers go on as soon as a slow scratch file has caught up with the node's own snapshot", async () => {
  const node = withNode(({ file }) => file.hang = Promise.withResolvers());
  const snapshot = node.backUp({ isVital: true });
  await node.overwrite();
  assert(node.machine.isShortOfMemory);
  node.file.hang!.resolve();
  await node.cycle();
  assertEquals(await node.overwrite(), 4 * KEYS);
  assert(await snapshot.read());
});

Deno.test("a scratch file with room for one backup gives it to the newer one", async () => {
  const node = withNode((node) => node.spareBytes = 1.75 * STORE_BYTES);
  const older = node.backUp();
  await node.overwrite();
  const newer = node.backUp();
  await node.overwrite();
  assert(node.budget.scratchBytes <= node.spareBytes);
  await assertRejects(older.read, ApiError, "no room");
  assert(await newer.read());
});

Deno.test("the scratch file gives its space back when the log finds the disk full", async () => {
  const node = new Node();
  const backup = node.backUp();
  await node.overwrite();
  node.isDiskFull = true;
  await node.cycle();
  await node.cycle();
  assertEquals(node.budget.scratchBytes, 0);
  await assertRejects(backup.read, ApiError, "no room");
});

Deno.test("a flipped bit in the scratch file fails a backup, and never enters it", async () => {
  const node = new Node();
  const backup = node.backUp();
  await node.overwrite();
  for (let at = 0; at < node.budget.scratchBytes; at += VALUE_BYTES) node.file.bytes[at + 99]! ^= 1;
  await assertRejects(backup.read, ApiError, "Checksum does not match");
  assertEquals(node.machine.views.keptBytes, 0);
  assertEquals(node.failedReads, [{
    file: "scratch",
    reason: "Checksum does not match",
    isDamage: true,
  }]);
  assertEquals(node.reads.damage?.count, 1);
  node.clock.advance(86_400_000);
  assertEquals([node.reads.damage, node.reads.damagedCount], [null, 1]);
});

Deno.test("a read of the scratch file that fails for lack of memory is logged, but is no damage", async () => {
  const node = new Node();
  const backup = node.backUp();
  await node.overwrite();
  node.file.readError = Object.assign(new Error("Out of memory"), { code: "ENOMEM" });
  await assertRejects(backup.read, ApiError, "Out of memory");
  assertEquals(
    [node.failedReads.map(({ isDamage }) => isDamage), node.reads.damage],
    [[false], null],
  );
});

Deno.test("a snapshot that replaces one with damaged blocks does not use the scratch file", async () => {
  const node = new Node();
  const first = node.backUp({ isVital: true });
  await node.overwrite();
  node.file.bytes.fill(0);
  await assertRejects(first.read, ApiError);
  const second = node.backUp({ isVital: true });
  assert(await node.overwrite() < 4 * KEYS);
  assert(await second.read());
  await node.cycle();
  node.backUp({ isVital: true });
  assertEquals(await node.overwrite(), 4 * KEYS);
});

for (const [who, limitMs] of [["a reader", 30_000], ["the node's own snapshot", 5_000]] as const) {
  Deno.test(`${who} fails if the scratch file does not return its blocks within ${limitMs} ms`, async () => {
    const node = new Node();
    const backup = node.backUp({ isVital: who !== "a reader" });
    await node.overwrite();
    node.file.readHang = Promise.withResolvers();
    const failed = assertRejects(backup.read, ApiError, "does not respond");
    await node.cycle();
    node.clock.advance(limitMs - 1);
    assertEquals(backup.view.failure, null);
    node.clock.advance(1);
    await failed;

    // The space is used again, so the late reads find other bytes.
    const next = node.backUp();
    await node.overwrite();
    node.file.readHang.resolve();
    assert(await next.read());
    assertEquals([node.failedReads, node.reads.oldest, node.clock.timerCount], [[], null, 0]);
  });
}

Deno.test("the node's own snapshot fails if its reads are slow, though each meets the deadline", async () => {
  for (const [readMs, isFailing] of [[100, false], [2_000, true]] as const) {
    const node = new Node();
    const snapshot = node.backUp({ isVital: true });
    await node.overwrite();
    node.file.readHang = Promise.withResolvers();
    const result = snapshot.read().catch(() => false);
    while (snapshot.view.failure === null && node.machine.views.vital !== undefined) {
      await node.cycle();
      node.clock.advance(readMs);
      node.file.readHang.resolve();
      node.file.readHang = Promise.withResolvers();
    }
    assertEquals([await result, node.failures.length], isFailing ? [false, 1] : [true, 0]);
  }
});

Deno.test("the node's own snapshot does not wait for the reads of backups", heavy, async () => {
  const node = new Node();
  const backups = Array.from({ length: 2 * READ_HANDLE_COUNT }, () => node.backUp());
  const snapshot = node.backUp({ isVital: true });
  await node.overwrite();
  const hang = node.file.readHang = Promise.withResolvers();
  const results = Promise.all(backups.map(({ read }) => read()));
  await node.cycle();
  node.file.readHang = null;
  assertEquals(node.file.begunReads, 1);
  assert(await snapshot.read());
  hang.resolve();
  assert((await results).every(Boolean));
});

Deno.test("a snapshot reads the scratch file in large pieces, several at a time", async () => {
  const node = new Node();
  const snapshot = node.backUp({ isVital: true });
  await node.overwrite();
  assert(await snapshot.read());
  assertGreater(node.file.pendingReadsMax, 1);
  assertLess(node.file.begunReads, KEYS / 2);
});

Deno.test("a hung read of the scratch file delays a stop by a second at most", async () => {
  const node = new Node();
  const backup = node.backUp();
  await node.overwrite();
  const hang = node.file.readHang = Promise.withResolvers();
  const failed = assertRejects(backup.read, ApiError);
  await node.cycle();
  const closed = node.budget.close();
  await node.cycle();
  node.clock.advance(1_000);
  await Promise.all([closed, failed]);
  assertEquals(node.file.isClosed, false);
  hang.resolve();
  await node.cycle();
  assert(node.file.isClosed);
});

Deno.test("the scratch file on a real disk has no name", unlessWindows("unlink"), async () => {
  using directory = new TemporaryDirectory();
  const file = await systemDisk.openUnnamed(directory.path, 1);
  assertEquals([...Deno.readDirSync(directory.path)], []);
  await file.close();
});

Deno.test("the scratch file on a real disk returns what was written", async () => {
  using directory = new TemporaryDirectory();
  const file = await systemDisk.openUnnamed(directory.path, 1);
  await file.writeAt(5, Uint8Array.of(1, 2, 3));
  await file.sync();
  await file.truncate(7);
  const space = new Uint8Array(4);
  assertEquals([await file.readers[0]!.readAt(4, space), space], [3, Uint8Array.of(0, 1, 2, 0)]);
  await file.close();
});

Deno.test("the scratch file takes over an empty file with its name, but no other", async () => {
  using directory = new TemporaryDirectory();
  const path = `${directory.path}/scratch`;
  Deno.writeTextFileSync(path, "notes");
  await assertRejects(() => systemDisk.openUnnamed(directory.path, 1), Error, "another program's");
  assertEquals(Deno.readTextFileSync(path), "notes");
  Deno.truncateSync(path);
  await (await systemDisk.openUnnamed(directory.path, 1)).close();
  assertEquals([...Deno.readDirSync(directory.path)], []);
});

Deno.test(
  "[system] a write to the scratch file beyond the file size limit fails, and the process goes on",
  needs(LINUX),
  async () => {
    const module = new URL("../../../server/host/system_disk.ts", import.meta.url);
    using directory = new TemporaryDirectory();
    const program = `
      import { systemDisk } from "${module}";
      const file = await systemDisk.openUnnamed(Deno.args[0], 1);
      await file.writeAt(2 ** 32, new Uint8Array(1)).catch(({ message }) => console.log(message));
      await file.close();
      // A signal that is handled late, and one with a higher number that is handled after it.
      const alive = setInterval(() => {}, 60_000);
      Deno.addSignalListener("SIGWINCH", () => clearInterval(alive));
      Deno.kill(Deno.pid, "SIGXFSZ");
      Deno.kill(Deno.pid, "SIGWINCH");`;
    const deno = [Deno.execPath(), "eval", program, directory.path];
    const output = await runOrThrow("sh", ["-c", 'ulimit -f 2000000; exec "$@"', "sh", ...deno]);
    assertMatch(output, /too large/);
  },
);
