// How a node orders the writes of a session that name earlier ones. The time is the test's.

import { assertEquals } from "@std/assert";
import type { ApiError } from "@raftkv/core/api";
import { SessionOrder, type Turn } from "../../../server/service/requests/session_order.ts";
import { ManualClock } from "../../support/host.ts";

/** A node whose writes go to the replica as soon as they start, unless they are `queued`. */
class Subject {
  readonly clock = new ManualClock();
  readonly applied = new Set<number>();
  readonly queued = new Set<number>();
  readonly turns = new Map<number, Turn>();
  readonly events: string[] = [];
  readonly order = new SessionOrder({
    clock: this.clock,
    machine: { isSettled: ({ sequence }) => this.applied.has(sequence) },
    askForCommits() {},
  });

  add(sequence: number, { after = [] as number[], timeoutMs = 10_000, session = 7 } = {}): void {
    this.order.add({ session, sequence, after }, {
      timeoutMs,
      start: (turn, leftMs) => {
        this.turns.set(sequence, turn);
        this.events.push(`${sequence} has ${leftMs}`);
        if (!this.queued.has(sequence)) turn.onProposed(100 + sequence);
      },
      reject: (thrown) => this.events.push(`${sequence} ${(thrown as ApiError).code}`),
    });
  }

  /** Returns the events since the last call. */
  async take(): Promise<readonly string[]> {
    await Promise.resolve();
    return this.events.splice(0);
  }
}

Deno.test("writes that arrive in the wrong order start in the right one, without waiting for results", async () => {
  const subject = new Subject();
  subject.add(3, { after: [1, 2] });
  subject.add(2, { after: [1] });
  subject.add(1, { session: 8 });
  assertEquals(await subject.take(), ["1 has 10000"]);
  subject.clock.advance(200);
  subject.add(1);
  assertEquals(await subject.take(), ["1 has 10000", "2 has 9800", "3 has 9800"]);
  assertEquals([1, 2, 3].map((each) => subject.turns.get(each)!.followsId), [undefined, 101, 101]);
  assertEquals(subject.clock.timerCount, 0);
});

Deno.test("a write does not follow one that is still in the write queue, or has failed", async () => {
  const subject = new Subject();
  subject.queued.add(1);
  subject.add(1);
  subject.add(2, { after: [1] });
  subject.add(3);
  subject.turns.get(3)!.onEnd();
  subject.add(4, { after: [3] });
  assertEquals(await subject.take(), ["1 has 10000", "3 has 10000"]);
  subject.turns.get(1)!.onProposed(104);
  assertEquals(await subject.take(), ["2 has 10000"]);
});

Deno.test("a write follows those that other nodes have proposed, as long as they keep being applied", async () => {
  const subject = new Subject();
  subject.add(4, { after: [1, 2, 3] });
  for (const sequence of [1, 2, 3]) {
    assertEquals(await subject.take(), []);
    subject.clock.advance(200);
    subject.applied.add(sequence);
    subject.order.advance();
  }
  assertEquals(await subject.take(), ["4 has 9400"]);
});

Deno.test("a write whose earlier one never comes is refused after 250 ms, or in time for a retry", async () => {
  const subject = new Subject();
  subject.add(2, { after: [1] });
  subject.add(3, { after: [1], timeoutMs: 400 });
  subject.clock.advance(100);
  assertEquals(await subject.take(), ["3 earlier_write_missing"]);
  subject.clock.advance(150);
  assertEquals(await subject.take(), ["2 earlier_write_missing"]);
  subject.add(1);
  assertEquals(await subject.take(), ["1 has 10000"]);
});

Deno.test("a session has at most 128 waiting writes, and a stop ends them", async () => {
  const subject = new Subject();
  for (let count = 0; count < 129; count++) subject.add(2, { after: [1] });
  assertEquals(await subject.take(), ["2 earlier_write_missing"]);
  subject.order.stop();
  assertEquals(await subject.take(), Array(128).fill("2 stopping"));
  assertEquals(subject.clock.timerCount, 0);
});
