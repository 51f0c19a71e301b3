// Every count of admission control returns to zero once all work has ended, in whichever way. The counts
// are private, so each test then probes the limit that a count enforces.

import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import * as limits from "../../../server/flow/limits.ts";
import {
  Admission,
  ByteBudget,
  type QueuedWrite,
  type ResponseMemoryGrant,
  Semaphore,
  WriteQueue,
} from "../../../server/flow/mod.ts";
import { ResponseMemoryAllocator } from "../../../server/flow/response_windows.ts";
import { hostWithClock, ManualClock } from "../../support/host.ts";

const CLIENTS = [0, 1, 2];

/** Checks a property for sequences of steps. Each step has a kind, a client, and a size from 1 to 100. */
function forAnySteps<const Kind>(
  kinds: readonly Kind[],
  check: (steps: readonly { kind: Kind; client: number; size: number }[]) => void | Promise<void>,
): Promise<void> {
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    client: fc.constantFrom(...CLIENTS),
    size: fc.integer({ min: 1, max: 100 }),
  });
  const steps = fc.array(step, { maxLength: 60, size: "max" });
  return fc.assert(fc.property(steps, async (each) => await check(each)), { numRuns: 40 });
}

/** Removes one of the functions, if there is any, and calls it. */
function callOne(functions: (() => void)[], choice = 0): void {
  functions.splice(choice % functions.length, 1)[0]?.();
}

/** Lets the short chains of promises in these classes run to their ends. */
async function flush(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) await null;
}

/** Ends all work, and the work that begins because of that. */
async function endAll(ends: (() => void)[]): Promise<void> {
  while (ends.length > 0) {
    callOne(ends);
    await flush();
  }
}

Deno.test("Admission's per-connection cost accounting returns to zero once all queued work is admitted", () =>
  forAnySteps(["ask", "ask", "slice", "poll"], (steps) => {
    const clock = new ManualClock();
    const slices: (() => void)[] = [];
    const admission = new Admission({ clock, scheduler: { defer: (slice) => slices.push(slice) } });
    const senders = CLIENTS.map((client) => ({ credential: `${client % 2}`, address: "" }));
    const runSlices = () => {
      for (const slice of slices) slice();
      return slices.splice(0).length;
    };
    for (const { kind, client, size } of steps) {
      if (kind === "ask") admission.admit(senders[client]!, size);
      if (kind === "slice") callOne(slices);
      if (kind === "poll") clock.advance(1);
    }
    runSlices();
    admission.close();
    assertEquals(clock.timerCount, 0);

    for (
      let cost = 0;
      cost < limits.UNQUEUED_COST_PER_POLL_MAX;
      cost += limits.ADMITTED_COST_PER_SLICE_MAX
    ) {
      assertEquals(admission.admit(senders[0]!, limits.ADMITTED_COST_PER_SLICE_MAX), null);
    }
    for (const sender of senders) {
      const slicesForTwo = (cost: number) => {
        admission.admit(sender, cost);
        admission.admit({ ...sender }, 2 * cost);
        return runSlices();
      };
      assertEquals(
        slicesForTwo(limits.ADMITTED_COST_PER_SLICE_MAX),
        2,
        "the first fills its slice",
      );
      assertEquals(
        slicesForTwo(limits.ADMITTED_COST_PER_SLICE_MAX - 1 / 64),
        1,
        "the first leaves room",
      );
    }
  }));

/** A write of each priority class. */
const WRITES = {
  small: { cost: 1 },
  renewal: { cost: 1, isRenewal: true },
  costly: { cost: limits.COSTLY_WRITES_IN_FLIGHT_COST_MAX / 2 - limits.LOG_ENTRY_FIXED_COST },
};

const SMALLEST = new Uint8Array(limits.QUEUED_WRITE_CHARGE_BYTES_MIN);

/** A queue with two writes under way in each class, and room for 48 of the smallest to wait. */
class Writes {
  nowMs = 0;
  /** The writes that are neither proposed nor rejected. */
  waiting = 0;
  readonly ends: (() => void)[] = [];
  readonly replica = { term: 1, leaderId: "n1" };
  readonly queue = new WriteQueue({
    replica: this.replica,
    host: hostWithClock({ nowMs: () => this.nowMs }),
    copies: { hashOf: ([id]) => id || null, isCopy: (a, b) => a.at(-1) === b.at(-1) },
    budgetBytes: 64 * SMALLEST.length,
    writesMax: 2,
  });

  add(write: Partial<QueuedWrite> & Pick<QueuedWrite, "cost" | "owner">): void {
    this.waiting++;
    this.queue.add({
      payload: SMALLEST,
      connection: undefined,
      deadlineMs: this.nowMs + 200,
      propose: (onEnd) => {
        this.waiting--;
        this.ends.push(onEnd);
      },
      reject: () => this.waiting--,
      ...write,
    });
  }

  endAll(): void {
    do {
      callOne(this.ends);
      this.queue.advance();
    } while (this.ends.length > 0);
    assertEquals(this.waiting, 0);
  }
}

Deno.test("a drained WriteQueue regains its full capacity for each priority class and owner", () =>
  forAnySteps(["small", "renewal", "costly", "pass", "end", "wait", "elect"], (steps) => {
    const writes = new Writes();
    const { queue, ends } = writes;
    const connections = [undefined, {}, {}];
    for (const { kind, client, size } of steps) {
      const connection = connections[client];
      if (kind === "end") callOne(ends, size);
      else if (kind === "wait") writes.nowMs += 2 * size;
      else if (kind === "elect") writes.replica.term++;
      else if (kind === "pass") ends.push(queue.maybeBypassQueue(1, connection) ?? (() => {}));
      else {
        // The first byte is the hash, unless it is 0. Copies also share their last byte.
        const payload = new Uint8Array(200 * size).fill(size % 2 === 0 ? 0 : size % 4);
        payload.fill(client % 2, -1);
        writes.add({ ...WRITES[kind], owner: `${client}`, connection, payload });
      }
      queue.advance();
    }
    writes.endAll();

    for (const write of Object.values(WRITES)) {
      for (let at = 0; at < 51; at++) writes.add({ ...write, owner: "flood" });
      assertEquals([ends.length, writes.waiting], [2, 48]);
      for (const client of CLIENTS) {
        const before = writes.waiting;
        for (const id of [0, 1, 2, 3]) {
          writes.add({ ...write, owner: `${client}`, payload: SMALLEST.with(0, id) });
        }
        assertEquals(writes.waiting - before, 3, "an owner has its reserve in a full class");
      }
      writes.endAll();
    }
    for (const connection of connections) {
      const onEnd = queue.maybeBypassQueue(1, connection);
      assert(onEnd !== null, "no flow is left");
      onEnd();
    }
  }));

Deno.test("ByteBudget regains its full capacity after any sequence of holds, reservations and timeouts", () =>
  forAnySteps(["hold", "hold", "take", "reserve", "end", "wait"], async (steps) => {
    const clock = new ManualClock();
    const budget = new ByteBudget(limits.BUDGET_BYTES_MIN, clock);
    const ends: (() => void)[] = [];
    const work = (fails: boolean) =>
      new Promise<void>((resolve, reject) => ends.push(fails ? reject : resolve));
    for (const { kind, client, size } of steps) {
      const bytes = 100_000 * size;
      if (kind === "hold") budget.hold(bytes, () => work(client === 0)).catch(() => {});
      if (kind === "take" && budget.maybeTake(bytes)) ends.push(() => budget.release(bytes));
      if (kind === "reserve") {
        const { end } = budget.reserve();
        ends.push(end, end);
      }
      if (kind === "end") callOne(ends, size);
      if (kind === "wait") clock.advance(100 * size);
      await flush();
    }
    await endAll(ends);

    assertEquals([budget.isCrowded, clock.timerCount], [false, 0]);
    assertEquals([budget.maybeTake(budget.sizeBytes), budget.maybeTake(1)], [true, false]);
    // Exactly one further budget may wait.
    const waits = Promise.allSettled([budget.acquire(budget.sizeBytes), budget.acquire(1)]);
    budget.release(2 * budget.sizeBytes);
    assertEquals((await waits).map(({ status }) => status), ["fulfilled", "rejected"]);
  }));

Deno.test("Semaphore regains all its units after any sequence of acquisitions and reservations", () =>
  forAnySteps(["acquire", "reserve", "end"], async (steps) => {
    const semaphore = new Semaphore(100);
    const ends: (() => void)[] = [];
    for (const { kind, size } of steps) {
      const release = () => semaphore.release(size);
      if (kind === "acquire") semaphore.acquire(size).then(() => ends.push(release));
      if (kind === "reserve") ends.push(semaphore.reserve().end);
      if (kind === "end") callOne(ends, size);
      await flush();
    }
    await endAll(ends);
    assertEquals(semaphore.free, 100);
  }));

Deno.test("ResponseMemoryAllocator regains all its memory whether responses finish, time out or are evicted", () =>
  forAnySteps(["send", "stall", "overdraw", "pin", "end", "wait"], async (steps) => {
    const clock = new ManualClock();
    const windows = new ResponseMemoryAllocator(400, clock);
    const connections = CLIENTS.map(() => ({}));
    const ends: (() => void)[] = [];
    const onEvicted = () => {};
    for (const { kind, client, size } of steps) {
      if (kind === "end") callOne(ends, size);
      else if (kind === "wait") clock.advance(100 * size);
      else {
        const call = new AbortController();
        const onGranted = (window: ResponseMemoryGrant) => {
          if (kind === "stall") window.onBlocked();
          ends.push(window.release);
        };
        if (size % 10 === 0) call.abort("gone");
        else ends.push(() => call.abort("gone"));
        windows.acquire({
          sizeBytes: size,
          connection: connections[client],
          overdraws: kind === "overdraw",
          pin: kind === "pin" ? { kind: "values", sizeBytes: 3 * size } : undefined,
          waitMsMax: 10_000,
          call,
          onEvicted,
        }).then(onGranted, () => {});
      }
      await flush();
    }
    await endAll(ends);

    assertEquals([windows.isCrowded, clock.timerCount], [false, 0]);
    assertEquals(windows.maybeAcquire({ sizeBytes: 101, onEvicted }), null);
    for (const connection of connections) {
      const quarter = windows.maybeAcquire({ sizeBytes: 100, connection, onEvicted });
      assert(quarter !== null);
      // The connection may hold less than half of the 300 bytes that are left.
      const fitting = windows.acquire({ sizeBytes: 49, connection, onEvicted });
      assertEquals(windows.isCrowded, false);
      (await fitting).release();
      const waiting = windows.acquire({ sizeBytes: 50, connection, onEvicted });
      assertEquals(windows.isCrowded, true);
      quarter.release();
      (await waiting).release();
    }
  }));
