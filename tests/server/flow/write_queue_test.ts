import { assertEquals, assertLess } from "@std/assert";
import { until } from "../../support/harness/until.ts";
import { PROPOSED_COST_MAX } from "../../../server/flow/limits.ts";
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
    return this.queue.maybePass(1, connection) !== null;
  }

  add(ids: readonly number[], write: Partial<QueuedWrite> = {}): void {
    for (const id of ids) {
      this.queue.add({
        payload: Uint8Array.of(id),
        cost: PROPOSED_COST_MAX,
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

Deno.test("clients share the log by cost, and each keeps its order", () => {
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

Deno.test("cheap writes of a client with a megabyte of them under way take their turn", () => {
  assertEquals(new Subject().passes({ pendingBytes: 1_000_000 }), false);
});

Deno.test("a copy is proposed while its original is pending", () => {
  const subject = new Subject();
  subject.add([1, 2, 3, 1, 2]);
  assertEquals(subject.proposed, [1, 1]);
  subject.ends[0]!();
  assertEquals(subject.proposed, [1, 1, 2, 2]);
});

Deno.test("a write that waits too long, or at a node that stops, is never proposed", () => {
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

Deno.test("a write that an earlier leader has left unanswered holds up no other", () => {
  const subject = new Subject();
  subject.add([1, 2, 3]);
  subject.replica.term++;
  subject.queue.advance();
  subject.ends[0]!();
  assertEquals(subject.proposed, [1, 2]);
});

Deno.test("at most 64 MiB of writes wait", () => {
  const subject = new Subject();
  subject.add([...Array(66).keys()], { payload: new Uint8Array(1_048_576) });
  assertEquals(subject.rejected, ["65 overloaded not_applied"]);
});

Deno.test("a client passes with fewer writes under way while others wait", () => {
  const subject = new Subject();
  const passing = () => [1_000, 100_000].map((pendingBytes) => subject.passes({ pendingBytes }));
  assertEquals(passing(), [true, true]);
  subject.add([1, 2]);
  assertEquals(passing(), [true, false]);
});

Deno.test("writes that time out together are rejected in slices", async () => {
  const subject = new Subject();
  let rejected = 0;
  const reject = () => [rejected, subject.nowMs] = [rejected + 1, subject.nowMs + 1];
  subject.add(Array(101).fill(0), { reject });
  subject.nowMs = 100;
  subject.queue.advance();
  assertLess(rejected, 10);
  await until("all to be rejected", () => rejected === 100);
});

Deno.test("a write times out behind others that have more time", () => {
  const subject = new Subject();
  subject.add([1, 2], { deadlineMs: 1_000 });
  subject.add([3]);
  subject.nowMs = 100;
  subject.queue.advance();
  assertEquals(subject.rejected, ["3 overloaded not_applied"]);
});

Deno.test("an expired write is freed, although its line never gets a turn", heavy, async () => {
  const { href } = new URL("./expired_writes.ts", import.meta.url);
  const args = ["run", "-A", "--v8-flags=--expose-gc", href];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" }).output();
  assertEquals(new TextDecoder().decode(stdout), "100 0\n");
});
