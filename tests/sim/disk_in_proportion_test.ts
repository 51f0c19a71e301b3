// The size of a data directory follows the stored data, on a large disk and on a small one.

import { assert } from "@std/assert";
import { type CommandResult, encodeCommand, KvStateMachine, type Operation } from "@raftkv/core/kv";
import { Cluster, FileStorage } from "@raftkv/sim";
import { yieldToEventLoop } from "@raftkv/storage/memory";
import { del, put } from "../core/kv/apply.ts";
import { heavy } from "../support/heavy.ts";

const LOG_BYTES = 20_000;
const SEGMENT_BYTES_MAX = 5_000;
const KEYS = 30;
const VALUE = "x".repeat(400);

/** A node alone, which keeps little of the past, and the most that its directory has taken. */
async function alone({ capacityBytes = Infinity, seed = 1 } = {}) {
  const policy = { ageMsMax: 3_600_000, revisionsMax: 100_000, bytesMax: 3 * KEYS * VALUE.length };
  const machines: KvStateMachine[] = [];
  const cluster = new Cluster<CommandResult>({
    seed,
    size: 1,
    segmentBytesMax: SEGMENT_BYTES_MAX,
    snapshotLogBytesMin: LOG_BYTES,
    createMachine: () => {
      machines.push(new KvStateMachine(policy));
      return machines.at(-1)!;
    },
  });
  const { queue } = cluster;
  const { storage } = cluster.node("n1");
  assert(storage instanceof FileStorage);
  const { vfs } = storage;
  vfs.capacityBytes = capacityBytes;
  const most = { usedBytes: 0, stateBytes: 0, waitMs: 0 };
  const until = async (isReached: () => boolean) => {
    while (!isReached()) {
      queue.step();
      most.usedBytes = Math.max(most.usedBytes, vfs.usedBytes);
      if (!queue.owesTurn) continue;
      queue.owesTurn = false;
      await yieldToEventLoop();
    }
  };
  const wait = async (ms: number) => {
    const endMs = queue.nowMs + ms;
    await until(() => queue.nowMs >= endMs);
  };
  /**
   * Commits, again and again while the disk is full, for so long; returns whether it came about.
   */
  const maybeCommit = async (operations: readonly Operation[], waitMsMax: number) => {
    const endMs = queue.nowMs + waitMsMax;
    while (queue.nowMs < endMs) {
      const request = cluster.propose("n1", encodeCommand({ kind: "commit", operations }));
      await until(() => cluster.replies.has(request));
      if (cluster.replies.get(request)!.kind === "applied") return true;
      await wait(50);
    }
    return false;
  };
  const commit = async (...operations: Operation[]) => {
    const sinceMs = queue.nowMs;
    assert(await maybeCommit(operations, 60_000), "a write goes through within a minute");
    most.stateBytes = Math.max(most.stateBytes, machines.at(-1)!.sizeBytes);
    most.waitMs = Math.max(most.waitMs, queue.nowMs - sinceMs);
  };
  await until(() => cluster.leaders().length > 0);
  return { commit, maybeCommit, most, vfs, wait };
}

Deno.test(
  "disk usage stays below five times the state size plus some log, and shrinks after all keys are deleted",
  heavy,
  async () => {
    const { commit, most, vfs, wait } = await alone();
    for (let n = 0; n < 2_000; n++) await commit(put(`k${n % KEYS}`, VALUE + n));
    const boundBytes = 5 * most.stateBytes + 3 * LOG_BYTES + 3 * SEGMENT_BYTES_MAX;
    assert(most.usedBytes < boundBytes, `${most.usedBytes} bytes, ${most.stateBytes} of state`);
    assert(most.usedBytes > 2 * most.stateBytes, "two snapshots are kept");
    for (let n = 0; n < KEYS; n++) await commit(del(`k${n}`));
    // The past goes when it is an hour old.
    await wait(2 * 3_600_000);
    for (let n = 0; n < 3; n++) await commit(put("small", "x"));
    await wait(10_000);
    assert(vfs.usedBytes < 3 * SEGMENT_BYTES_MAX, `${vfs.usedBytes} bytes are left`);
  },
);

Deno.test(
  "on a disk too small for all snapshots, every overwrite still completes within ten seconds",
  heavy,
  async () => {
    const overwrite = async (options: { capacityBytes?: number; seed: number }) => {
      const { commit, most } = await alone(options);
      for (let n = 0; n < 1_000; n++) await commit(put(`k${n % KEYS}`, VALUE + n));
      return most;
    };
    for (const seed of [1, 2, 3, 4]) {
      const roomy = await overwrite({ seed });
      const logBytes = LOG_BYTES + 2 * SEGMENT_BYTES_MAX;
      const capacityBytes = roomy.stateBytes + KEYS * VALUE.length + logBytes;
      assert(capacityBytes < roomy.usedBytes, "the disk is too small for all snapshots");
      const { waitMs } = await overwrite({ capacityBytes, seed });
      assert(waitMs < 10_000, `with seed ${seed}, one write took ${waitMs} ms`);
    }
  },
);

Deno.test(
  "a disk filled with live data accepts deletes, and then new writes within seconds",
  heavy,
  async () => {
    const { commit, maybeCommit, most } = await alone({ capacityBytes: 100_000 });
    let count = 0;
    while (await maybeCommit([put(`k${count}`, VALUE)], 20_000)) count++;
    assert(count > 50, `${count} keys fill it`);
    for (let n = 0; n < count; n++) await commit(del(`k${n}`));
    for (let n = 0; n < 500; n++) await commit(put(`k${n % KEYS}`, VALUE));
    assert(most.waitMs < 10_000, `one write took ${most.waitMs} ms`);
  },
);
