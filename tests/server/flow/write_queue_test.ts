import { assertEquals, assertLess } from "@std/assert";
import { until } from "../../support/harness/until.ts";
import { COSTLY_WRITES_IN_FLIGHT_COST_MAX } from "../../../server/flow/limits.ts";
import { type QueuedWrite, WriteQueue } from "../../../server/flow/mod.ts";
import { heavy } from "../../support/heavy.ts";
import { hostWithClock } from "../../support/host.ts";

/** A queue of numbered writes. Those of one number are copies. */
class Subject {
  nowMs = 0;
  readonly replica = { term: 1, leaderId: "n1" as string | null };
  readonly proposed: number[] = [];
  readonly rejected: string[] = [];
  readonly ends: (() => void)[] = [];
  readonly queue = new WriteQueue({
    replica: this.replica,
    host: hostWithClock({ nowMs: () => this.nowMs }),
    copies: { hashOf: ([id]) => id || null, isCopy: () => true },
  });

  passes(connection: QueuedWrite["connection"]): boolean {
    return this.queue.maybeBypassQueue(1, connection) !== null;
  }

  add(ids: readonly number[], write: Partial<QueuedWrite> = {}): void {
    for (const id of ids) {
      this.queue.add({
        payload: Uint8Array.of(id),
        cost: COSTLY_WRITES_IN_FLIGHT_COST_MAX,
        connection: undefined,
        owner: "",
        deadlineMs: 100,
        propose: (onEnd) => {
          this.proposed.push(id);
          this.ends.push(onEnd);
        },
        reject: ({ code, outcome }) => this.rejected.push(`${id} ${code} ${outcome}`),
        ...write,
      });
    }
  }
}

Deno.test("WriteQueue shares proposals between clients by cost and keeps each client's order", () => {
  const [subject, client] = [new Subject(), { pendingBytes: 0 }];
  subject.add([1, 2, 3], { connection: client });
  assertEquals([client, { ...client }, undefined].map((each) => subject.passes(each)), [
    false,
    true,
    true,
  ]);
  subject.add([4], { connection: client, cost: 1 });
  subject.add([5]);
  subject.add([6], { cost: 100 });
  assertEquals(subject.proposed, [1]);
  for (const end of subject.ends) end();
  assertEquals([subject.proposed, subject.passes(client)], [[1, 6, 2, 5, 3, 4], true]);
});

Deno.test("WriteQueue does not let a client with a megabyte of pending writes bypass the queue", () => {
  assertEquals(new Subject().passes({ pendingBytes: 1_000_000 }), false);
});

Deno.test("WriteQueue proposes a duplicate of a write immediately while the original is still pending", () => {
  const subject = new Subject();
  subject.add([1, 2, 3, 1, 2]);
  assertEquals(subject.proposed, [1, 1]);
  subject.ends[0]!();
  assertEquals(subject.proposed, [1, 1, 2, 2]);
});

Deno.test("WriteQueue rejects a queued write without proposing it when it times out or the node stops", () => {
  const subject = new Subject();
  for (const id of [1, 2, 3, 4]) subject.add([id], { deadlineMs: 100 * id });
  subject.nowMs = 200;
  subject.queue.advance();
  [subject.nowMs, subject.replica.leaderId] = [300, null];
  subject.queue.advance();
  subject.queue.stop();
  subject.ends[0]!();
  assertEquals(subject.proposed, [1]);
  assertEquals(subject.rejected, [
    "2 overloaded not_applied",
    "3 no_leader not_applied",
    "4 stopping not_applied",
  ]);
});

Deno.test("a write left pending from an earlier term does not block the next write", () => {
  const subject = new Subject();
  subject.add([1, 2, 3]);
  subject.replica.term++;
  subject.queue.advance();
  subject.ends[0]!();
  assertEquals(subject.proposed, [1, 2]);
});

Deno.test("WriteQueue rejects writes as overloaded once 64 MiB are queued", () => {
  const subject = new Subject();
  subject.add([...Array(66).keys()], { payload: new Uint8Array(1_048_576) });
  assertEquals(subject.rejected, ["65 overloaded not_applied"]);
});

Deno.test("WriteQueue lowers the pending bytes up to which a client may bypass the queue while others are waiting", () => {
  const subject = new Subject();
  const passing = () => [1_000, 100_000].map((pendingBytes) => subject.passes({ pendingBytes }));
  assertEquals(passing(), [true, true]);
  subject.add([1, 2]);
  assertEquals(passing(), [true, false]);
});

Deno.test("WriteQueue rejects many simultaneously expired writes in batches instead of all at once", async () => {
  const subject = new Subject();
  let rejected = 0;
  const reject = () => [rejected, subject.nowMs] = [rejected + 1, subject.nowMs + 1];
  subject.add(Array(101).fill(0), { reject });
  subject.nowMs = 100;
  subject.queue.advance();
  assertLess(rejected, 10);
  await until("all to be rejected", () => rejected === 100);
});

Deno.test("a queued write times out on time even behind writes with later deadlines", () => {
  const subject = new Subject();
  subject.add([1, 2], { deadlineMs: 1_000 });
  subject.add([3]);
  subject.nowMs = 100;
  subject.queue.advance();
  assertEquals(subject.rejected, ["3 overloaded not_applied"]);
});

Deno.test(
  "an expired write is garbage collected even if its queue is never served",
  heavy,
  async () => {
    const { href } = new URL("./expired_writes.ts", import.meta.url);
    const args = ["run", "-A", "--v8-flags=--expose-gc", href];
    const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" })
      .output();
    assertEquals(new TextDecoder().decode(stdout), "100 0\n");
  },
);
