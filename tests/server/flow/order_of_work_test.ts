// The order in which a node proposes writes and renewals. The replica is the test's, and so is the time.

import { assertEquals } from "@std/assert";
import type { ApiError } from "@raftkv/core/api";
import {
  ANONYMOUS,
  type Command,
  type CommandResult,
  type Key,
  KvStateMachine,
} from "@raftkv/core/kv";
import type { Input } from "@raftkv/core/replica";
import { Guard } from "../../../server/auth/guard.ts";
import { WriteQueue } from "../../../server/flow/mod.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { Monitor } from "../../../server/monitor/monitor.ts";
import { Proposer } from "../../../server/service/requests/proposer.ts";
import {
  type LeaseLifetime,
  LeaseRenewalBatcher,
} from "../../../server/service/requests/renewals.ts";
import { ReplicaRequests } from "../../../server/service/requests/replica_requests.ts";
import { SessionOrder } from "../../../server/service/requests/session_order.ts";
import type { CallOptions } from "../../../server/service/services.ts";
import { until } from "../../support/harness/until.ts";
import { ManualClock } from "../../support/host.ts";

const HEARTBEAT_MS = 100;

interface Sending extends Partial<CallOptions> {
  readonly token?: string;
}

/** A node that has two small writes and two renewals under way at most. */
class Subject {
  readonly clock = new ManualClock();
  readonly replica = { term: 1, leaderId: "n1" as string | null };
  /** The names of the proposed commands, and the ends of all. */
  readonly proposed: string[] = [];
  readonly ended: string[] = [];
  term: LeaseLifetime | null = { ttlMs: 10_000, leftMs: 6_000 };
  /** A connection that has renewed a while before the crowd. */
  readonly regular = {};
  readonly queue: WriteQueue;
  readonly #proposer: Proposer;
  readonly #requests: ReplicaRequests<CommandResult>;
  readonly #underWay = new Map<string, number>();

  constructor({ writesMax = 2, budgetBytes = Infinity } = {}) {
    const { clock, replica } = this;
    const host = { ...systemHost, clock };
    const machine = new KvStateMachine();
    const { copies } = machine;
    this.queue = new WriteQueue({ replica, host, copies, budgetBytes, writesMax });
    this.#requests = new ReplicaRequests((input) => this.#onInput(input), clock);
    const guard = new Guard(machine, { builtInByHash: new Map(), hasRootToken: false }, clock);
    // The name of a command travels as the id of its request.
    Object.defineProperty(guard, "auth", { value: { isUsed: true } });
    this.#proposer = new Proposer({
      host,
      machine,
      guard,
      monitor: new Monitor(host),
      order: new SessionOrder({ clock, machine, askForCommits() {} }),
      queue: this.queue,
      renewals: new LeaseRenewalBatcher({
        clock,
        heartbeatMs: HEARTBEAT_MS,
        queue: this.queue,
        termOf: () => this.term,
      }),
      requests: this.#requests,
    });
  }

  send(names: string, command: Command, { token = "app", ...options }: Sending = {}): void {
    for (const name of names.split(" ")) {
      const caller = { ...ANONYMOUS, credential: token.padEnd(32), requestId: `<${name}>` };
      this.#proposer.propose(command, { timeoutMs: 5_000, caller, ...options }, {
        resolve: () => this.ended.push(name),
        reject: (thrown) => {
          const { code, outcome } = thrown as ApiError;
          this.ended.push(`${name} ${code} ${outcome}`);
        },
      });
    }
  }

  write(names: string, options?: Sending): void {
    this.send(names, { kind: "open_session" }, options);
  }

  renew(names: string, lease: number, options?: Sending): void {
    this.send(names, { kind: "lease_keep_alive", lease }, options);
  }

  /** Sends a command of the node itself. */
  writeOwn(): void {
    const callbacks = { resolve() {}, reject() {} };
    this.#proposer.propose({ kind: "open_session" }, { timeoutMs: 5_000 }, callbacks);
  }

  /** Sends renewals of so many clients that the node holds the next. */
  gatherCrowd(): void {
    const connections = [this.regular, ...Array.from({ length: 20 }, () => ({}))];
    for (const crowd of [connections, connections.slice(1)]) {
      this.pass(2 * HEARTBEAT_MS);
      crowd.forEach((connection, at) => this.renew(`crowd${at}`, 100 + at, { connection }));
      this.pass(HEARTBEAT_MS);
      this.applyAll();
    }
    this.proposed.length = this.ended.length = 0;
  }

  apply(name: string): void {
    const result = { kind: "session_opened", session: 1, revision: 1 } as CommandResult;
    this.#end(name, { kind: "applied", index: 1, result });
  }

  /** Applies one entry at a time, until none is left. */
  applyAll(): void {
    for (const name of this.#underWay.keys()) this.apply(name);
  }

  pass(ms: number): void {
    this.clock.advance(ms);
    this.queue.advance();
  }

  #end(name: string, reply: object): void {
    const requestId = this.#underWay.get(name)!;
    this.#underWay.delete(name);
    this.#requests.onReply({ ...reply, requestId } as never);
    this.queue.advance();
  }

  #onInput(input: Input): void {
    if (input.kind !== "propose") return;
    const name = /<(\w+)>/.exec(new TextDecoder().decode(input.payload))?.[1] ?? "own";
    this.proposed.push(name);
    this.#underWay.set(name, input.requestId);
  }
}

const socket = () => ({ client: { pendingBytes: 0 } });

Deno.test("writes above the in-flight limit are queued, and all succeed in their connection's order", () => {
  for (const sending of [socket(), { connection: {} }]) {
    const subject = new Subject();
    subject.write("a b c d e", sending);
    assertEquals(subject.proposed, ["a", "b"]);
    subject.applyAll();
    assertEquals(subject.ended, ["a", "b", "c", "d", "e"]);
  }
});

Deno.test("queued writes are proposed fairly across tokens, and across the connections of each token", () => {
  const subject = new Subject();
  const many = (name: string) => Array.from({ length: 100 }, (_, at) => name + at).join(" ");
  subject.write(many("a"), { connection: {} });
  subject.write(many("b"), socket());
  subject.write(many("x"), { token: "other", connection: {} });
  subject.applyAll();
  const first = subject.proposed.slice(0, 122);
  const counts = ["a", "b", "x"].map((name) => first.filter((each) => each[0] === name).length);
  assertEquals(counts, [32, 30, 60]);
});

const costlyPut = (sizeBytes: number): Command => ({
  kind: "commit",
  operations: [{
    kind: "put",
    key: "k" as Key,
    value: new Uint8Array(sizeBytes),
    encoding: "bytes",
  }],
});

Deno.test("a small write waits behind a large write only if both came from the same connection", () => {
  for (const sending of [socket(), { connection: {} }]) {
    const subject = new Subject();
    subject.send("big1 big2", costlyPut(2 ** 20), sending);
    subject.write("behind", sending);
    subject.write("beside", { connection: {} });
    assertEquals(subject.proposed, ["big1", "beside"]);
  }
});

Deno.test("a large write does not overtake earlier small writes from the same connection", () => {
  const [subject, sending] = [new Subject(), { connection: {} }];
  subject.write("a b c", sending);
  subject.send("big", costlyPut(8_000), sending);
  subject.write("d", sending);
  subject.applyAll();
  assertEquals(subject.proposed, ["a", "b", "c", "big", "d"]);
});

Deno.test("a command issued by the node itself bypasses the write queue", () => {
  const subject = new Subject();
  subject.write("a b c");
  subject.writeOwn();
  assertEquals(subject.proposed, ["a", "b", "own"]);
});

Deno.test("a write that times out in the queue fails as overloaded and is never proposed", () => {
  const [subject, sending] = [new Subject(), socket()];
  subject.write("a b", sending);
  subject.write("hasty", { ...sending, timeoutMs: 1_000 });
  subject.write("patient", sending);
  subject.clock.advance(1_000);
  subject.applyAll();
  assertEquals(subject.proposed, ["a", "b", "patient"]);
  assertEquals(subject.ended, ["a", "hasty overloaded not_applied", "b", "patient"]);
});

Deno.test("a queued write may wait its full timeout during a burst, but only half of it under a persistent backlog", () => {
  const [subject, sending] = [new Subject({ writesMax: 1 }), { connection: {} }];
  subject.write("a burst", sending);
  subject.pass(2_500);
  subject.write("standing", sending);
  subject.pass(2_499);
  subject.write("fresh", sending);
  subject.apply("a");
  subject.pass(1);
  subject.applyAll();
  assertEquals(subject.ended, ["a", "burst", "standing overloaded not_applied", "fresh"]);
});

Deno.test("the write queue is bounded by bytes, and a full queue still accepts a write from another token", async () => {
  const subject = new Subject({ budgetBytes: 64 * 1_024 / 0.75 });
  subject.write(Array.from({ length: 67 }, (_, at) => `w${at}`).join(" "));
  subject.write("other", { token: "other" });
  assertEquals(subject.ended, ["w66 overloaded not_applied"]);
  subject.pass(5_000);
  await until("all to time out", () => subject.ended.length === 66);
  subject.write("again");
  subject.applyAll();
  assertEquals(subject.ended.at(-1), "again");
});

Deno.test("a lease renewal overtakes queued writes from the same connection", () => {
  const [subject, sending] = [new Subject(), socket()];
  subject.write("a b c", sending);
  subject.renew("renewal", 1, sending);
  assertEquals(subject.proposed, ["a", "b", "renewal"]);
});

for (const change of [{ kind: "lease_revoke" }, { kind: "lease_grant", ttlMs: 1_000 }] as const) {
  Deno.test(`a lease renewal and a ${change.kind} of the same lease are proposed in arrival order`, () => {
    const [subject, sending] = [new Subject(), socket()];
    subject.write("a b c", sending);
    subject.send("change", { ...change, lease: 1 }, sending);
    subject.renew("after", 1, sending);
    subject.applyAll();
    assertEquals(subject.proposed.splice(0), ["a", "b", "c", "change", "after"]);
    subject.renew("x", 8, sending);
    subject.renew("y", 9, sending);
    subject.renew("before", 1, sending);
    subject.send("change", { ...change, lease: 1 }, sending);
    assertEquals(subject.proposed, ["x", "y", "before", "change"]);
  });
}

Deno.test("a flood of lease renewals alternates with other tokens' renewals and delays no write", () => {
  const subject = new Subject();
  for (const lease of [1, 2, 3, 4, 5]) subject.renew(`a${lease}`, lease);
  subject.renew("other", 9, { token: "other" });
  subject.write("write");
  subject.applyAll();
  assertEquals(subject.proposed, ["a1", "a2", "write", "a3", "other", "a4", "a5"]);
});

Deno.test("while the leader commits nothing, more lease renewals are proposed but queued writes are not", () => {
  const subject = new Subject();
  subject.write("a b c");
  for (const lease of [1, 2, 3, 4, 5]) subject.renew(`r${lease}`, lease);
  subject.pass(3 * HEARTBEAT_MS);
  assertEquals(subject.proposed, ["a", "b", "r1", "r2", "r3", "r4"]);
  subject.replica.leaderId = null;
  subject.pass(3 * HEARTBEAT_MS);
  assertEquals(subject.proposed.length, 6);
});

Deno.test("a draining write queue proposes the writes already queued and rejects new ones with stopping", () => {
  const subject = new Subject();
  subject.write("a b c");
  assertEquals(subject.queue.drain(), false);
  subject.write("late");
  subject.applyAll();
  assertEquals(subject.ended, ["late stopping not_applied", "a", "b", "c"]);
  assertEquals(subject.queue.drain(), true);
});

Deno.test("with many renewing clients, a lease renewal is delayed one heartbeat for batching and not acknowledged early", () => {
  const subject = new Subject();
  subject.gatherCrowd();
  subject.renew("a", 1, { connection: subject.regular });
  subject.pass(HEARTBEAT_MS - 1);
  assertEquals(subject.proposed, []);
  subject.pass(1);
  assertEquals([subject.proposed, subject.ended], [["a"], []]);
  assertEquals(subject.clock.timerCount, 0);
});

Deno.test("lease renewals are not delayed for batching when only a few clients renew", () => {
  const subject = new Subject();
  const connections = Array.from({ length: 10 }, () => ({}));
  for (let lease = 1; lease <= 100; lease++) {
    subject.renew(`r${lease}`, lease, { connection: connections[lease % 10] });
    assertEquals(subject.proposed.length, lease);
    subject.applyAll();
    subject.pass(HEARTBEAT_MS / 2);
  }
});

const URGENT: Record<string, { term?: LeaseLifetime | null; sending?: Sending }> = {
  "the lease has less than half of its TTL left": { term: { ttlMs: 60_000, leftMs: 29_000 } },
  "the lease expires within a few heartbeats": { term: { ttlMs: 1_000, leftMs: 900 } },
  "the lease's remaining time is unknown": { term: null },
  "it is the first renewal on its connection": { sending: { connection: {} } },
  "the request has a short timeout": { sending: { timeoutMs: 500 } },
};

for (const [reason, { term, sending }] of Object.entries(URGENT)) {
  Deno.test(`a lease renewal is not delayed for batching if ${reason}`, () => {
    const subject = new Subject();
    subject.gatherCrowd();
    if (term !== undefined) subject.term = term;
    subject.renew("urgent", 1, { connection: subject.regular, ...sending });
    assertEquals(subject.proposed, ["urgent"]);
  });
}

Deno.test("a client that renews leases sequentially has only its first renewal delayed for batching", () => {
  const subject = new Subject();
  const connection = subject.regular;
  subject.gatherCrowd();
  subject.renew("first", 1, { connection });
  subject.pass(HEARTBEAT_MS);
  for (let lease = 2; lease <= 50; lease++) {
    subject.applyAll();
    subject.renew(`r${lease}`, lease, { connection });
    assertEquals(subject.proposed.length, lease);
  }
});

Deno.test("a write flushes the lease renewals delayed for batching, which are proposed before it", () => {
  const subject = new Subject();
  subject.gatherCrowd();
  subject.renew("held", 1, { connection: subject.regular });
  subject.write("write");
  assertEquals([subject.proposed, subject.clock.timerCount], [["held", "write"], 0]);
});
