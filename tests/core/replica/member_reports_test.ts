import { assertEquals } from "@std/assert";
import { DEFAULT_TIMING, type NodeId, type ReportRequest } from "@raftkv/core/raft";
import { pcg32 } from "../../../core/random.ts";
import { MemberReports } from "../../../core/replica/member_reports.ts";
import { ReplicaOutput } from "../../../core/replica/output.ts";
import { members } from "../../../tools/harness/raft_messages.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as [NodeId, NodeId, NodeId];
const configuration = members(3);

/** The reports of the leader n1, whose clock shows 50,000 at the start. */
class Bench {
  readonly machine = { revision: 1, nextDeadlineMs: Infinity };
  readonly reports: MemberReports;
  readonly #output = new ReplicaOutput();
  readonly #asked = new Map<NodeId, number>();
  nowMs = 0;

  constructor(isUnderstoodBy = (_: NodeId) => true) {
    const own = { id: n1, machine: this.machine, timing: DEFAULT_TIMING, random: pcg32(1) };
    this.reports = new MemberReports(
      { ...own, reporting: { stateVersion: 3, isUnderstoodBy } },
      this.#output,
    );
    for (const peer of [n2, n3]) this.reports.onPeerUp(peer);
  }

  get now() {
    return { monotonicMs: this.nowMs, wallMs: 0, systemMs: 50_000 + this.nowMs };
  }

  get time() {
    return this.reports.quorumTime(configuration, this.now);
  }

  /** Returns the peers that the leader asks at a time. */
  askAt(nowMs: number): NodeId[] {
    this.nowMs = nowMs;
    this.reports.flush({ role: "leader", configuration }, this.now);
    const { messages } = this.#output.take();
    for (const { to, message } of messages) {
      this.#asked.set(to, (message as ReportRequest).requestId);
    }
    return messages.map(({ to }) => to);
  }

  answer(from: NodeId, { timeMs = 0, stateVersion = 3, requestId = this.#asked.get(from)! } = {}) {
    const report = { requestId, timeMs, stateVersion, quotaBytes: 0 };
    this.reports.onMessage(from, { type: "report_response", ...report }, this.now);
    return requestId;
  }
}

Deno.test("a version needs the word of every member on its present connection", () => {
  const bench = new Bench();
  const version = () => bench.reports.stateVersion(configuration);
  bench.askAt(0);
  bench.answer(n2);
  assertEquals(version(), 0);
  bench.answer(n3, { stateVersion: 2 });
  assertEquals(version(), 2);
  bench.askAt(1_000);
  bench.answer(n3);
  assertEquals(version(), 3);
  bench.reports.onPeerDown(n3);
  assertEquals(version(), 0);
});

Deno.test("a peer of an older release gets no request", () => {
  assertEquals(new Bench((peer) => peer === n2).askAt(0), [n2]);
});

Deno.test("the time is one that a quorum has shown, with the revision from before the question", () => {
  const bench = new Bench();
  bench.askAt(0);
  assertEquals(bench.time, null);
  bench.machine.revision = 7;
  bench.askAt(1_000);
  const requestId = bench.answer(n2, { timeMs: 10 });
  assertEquals(bench.time, { timeMs: 10, revision: 1 });
  bench.answer(n3, { timeMs: 20 });
  bench.askAt(2_000);
  bench.answer(n2, { timeMs: 99_000, requestId });
  assertEquals(bench.time, { timeMs: 20, revision: 1 }, "a duplicate counts for nothing");
  bench.answer(n2, { timeMs: 99_000 });
  assertEquals(bench.time, { timeMs: 52_000, revision: 7 });
  bench.askAt(6_000);
  assertEquals(bench.time, null);
});

Deno.test("the leader asks with every heartbeat only while a deadline is near", () => {
  const bench = new Bench();
  bench.machine.nextDeadlineMs = 60_000;
  bench.askAt(0);
  bench.answer(n2, { timeMs: 50_000 });
  assertEquals(bench.askAt(100), []);
  bench.machine.nextDeadlineMs = 50_500;
  assertEquals(bench.askAt(200), [n2, n3]);
});

Deno.test("a slow response is no skew", () => {
  for (const [timeMs, skewMs] of [[50_000, 0], [54_000, 0], [57_000, 3_000], [48_000, -2_000]]) {
    const bench = new Bench();
    bench.askAt(0);
    bench.nowMs = 4_000;
    bench.answer(n2, { timeMs });
    assertEquals(bench.reports.latest.get(n2)?.skewMs, skewMs);
  }
});
