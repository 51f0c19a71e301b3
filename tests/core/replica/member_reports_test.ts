import { assertEquals } from "@std/assert";
import { DEFAULT_TIMING, type NodeId, type ReportRequest } from "@raftkv/core/raft";
import { pcg32 } from "../../../core/random.ts";
import { quorumTimeOf } from "../../../core/replica/members/member_clocks.ts";
import { MemberQuotas } from "../../../core/replica/members/member_quotas.ts";
import { MemberReports } from "../../../core/replica/members/member_reports.ts";
import { MemberVersions } from "../../../core/replica/members/member_versions.ts";
import { ReplicaOutput } from "../../../core/replica/output.ts";
import { members } from "../../support/harness/raft_messages.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as [NodeId, NodeId, NodeId];
const configuration = members(3);

const BACKUPS = { intervalMs: 9, last: null, failure: null };

/** The reports of the leader n1, whose clock shows 50,000 at the start. */
class Harness {
  readonly machine = {
    revision: 1,
    nextDeadlineMs: Infinity,
    quotaBytes: 100,
    sizeBytes: 50,
    isFullAt(quotaBytes: number) {
      return this.sizeBytes >= quotaBytes;
    },
  };
  readonly reports: MemberReports;
  readonly versions: MemberVersions;
  readonly quotas: MemberQuotas;
  readonly #output = new ReplicaOutput();
  readonly #asked = new Map<NodeId, number>();
  nowMs = 0;

  constructor() {
    const own = { id: n1, machine: this.machine, timing: DEFAULT_TIMING, random: pcg32(1) };
    const reporting = { stateVersion: 11, backups: () => BACKUPS, host: () => "{}" };
    this.reports = new MemberReports({ ...own, reporting }, this.#output);
    this.versions = new MemberVersions(this.reports, reporting);
    this.quotas = new MemberQuotas(this.reports, this.machine);
    for (const peer of [n2, n3]) this.reports.onPeerUp(peer);
  }

  get now() {
    return { monotonicMs: this.nowMs, wallMs: 0, systemMs: 50_000 + this.nowMs };
  }

  get time() {
    return quorumTimeOf(this.reports.latest, { configuration, now: this.now });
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

  /** Returns the types of the messages that answer the request of a peer. */
  askedBy(from: NodeId): string[] {
    this.reports.onMessage(from, { type: "report_request", requestId: 1 }, this.now);
    return this.#output.take().messages.map(({ message }) => message.type);
  }

  answer(
    from: NodeId,
    { timeMs = 0, stateVersion = 11, quotaBytes = 0, requestId = this.#asked.get(from)! } = {},
  ) {
    const report = { requestId, timeMs, stateVersion, quotaBytes };
    this.reports.onMessage(from, { type: "report_response", ...report }, this.now);
    return requestId;
  }
}

Deno.test("the supported state version is the minimum that all members reported on their current connections", () => {
  const harness = new Harness();
  const version = () => harness.versions.stateVersion(configuration);
  harness.askAt(0);
  harness.answer(n2);
  assertEquals(version(), 0);
  harness.answer(n3, { stateVersion: 10 });
  assertEquals(version(), 10);
  harness.askAt(1_000);
  harness.answer(n3);
  assertEquals(version(), 11);
  harness.reports.onPeerDown(n3);
  assertEquals(version(), 0);
});

Deno.test("a node's report is followed by its backup and host reports", () => {
  assertEquals(new Harness().askedBy(n2), ["report_response", "backup_report", "host_report"]);
});

Deno.test("quorumTimeOf returns a time that a quorum's clocks have reached, with the revision from before the request", () => {
  const harness = new Harness();
  harness.askAt(0);
  assertEquals(harness.time, null);
  harness.machine.revision = 7;
  harness.askAt(1_000);
  const requestId = harness.answer(n2, { timeMs: 10 });
  assertEquals(harness.time, { timeMs: 10, revision: 1 });
  harness.answer(n3, { timeMs: 20 });
  harness.askAt(2_000);
  harness.answer(n2, { timeMs: 99_000, requestId });
  assertEquals(harness.time, { timeMs: 20, revision: 1 }, "a duplicate counts for nothing");
  harness.answer(n2, { timeMs: 99_000 });
  assertEquals(harness.time, { timeMs: 52_000, revision: 7 });
  harness.askAt(6_000);
  assertEquals(harness.time, null);
});

Deno.test("the leader requests member reports with every heartbeat only while an expiry deadline is near", () => {
  const harness = new Harness();
  harness.machine.nextDeadlineMs = 60_000;
  harness.askAt(0);
  harness.answer(n2, { timeMs: 50_000 });
  assertEquals(harness.askAt(100), []);
  harness.machine.nextDeadlineMs = 50_500;
  assertEquals(harness.askAt(200), [n2, n3]);
});

Deno.test("the delay of a slow report response is not counted as clock skew", () => {
  for (const [timeMs, skewMs] of [[50_000, 0], [54_000, 0], [57_000, 3_000], [48_000, -2_000]]) {
    const harness = new Harness();
    harness.askAt(0);
    harness.nowMs = 4_000;
    harness.answer(n2, { timeMs });
    assertEquals(harness.reports.latest.get(n2)?.skewMs, skewMs);
  }
});

// [M-13]
Deno.test("a learner's memory quota counts, and the learner may be promoted, only if the state fits that quota", () => {
  const joining = { ...configuration, voters: [n1, n2], learners: [n3] };
  const cases = [
    { why: "it fits", quotaBytes: 60, counts: 60, mayVote: true },
    { why: "it has no quota", quotaBytes: 0, counts: 0, mayVote: true },
    { why: "it is too small", quotaBytes: 40, counts: 0 },
    { why: "a full store heals", quotaBytes: 100, sizeBytes: 101, counts: 100, mayVote: true },
    { why: "it has not reported", counts: null },
    { why: "the leader has not applied its log", quotaBytes: 60, isCurrent: false },
  ];
  for (const { why, quotaBytes, sizeBytes = 50, isCurrent = true, counts, mayVote } of cases) {
    const harness = new Harness();
    harness.machine.sizeBytes = sizeBytes;
    harness.askAt(0);
    if (quotaBytes !== undefined) harness.answer(n3, { quotaBytes });
    const { quotas } = harness;
    assertEquals(quotas.list(joining, { isCurrent })?.[2]?.bytes, counts, why);
    assertEquals(quotas.hasMemory(n3, joining, { isCurrent }), mayVote === true, why);
  }
});

Deno.test("a voter's memory quota counts even if too small", () => {
  const harness = new Harness();
  harness.askAt(0);
  harness.answer(n2, { quotaBytes: 40 });
  const joining = { ...configuration, voters: [n1, n2], learners: [n3] };
  assertEquals(harness.quotas.list(joining, { isCurrent: true })?.[1]?.bytes, 40);
  assertEquals(harness.quotas.list(joining, { isCurrent: false }), undefined);
});
