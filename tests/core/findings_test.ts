import { assertEquals, assertMatch } from "@std/assert";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import { findingsOf } from "@raftkv/core/api/findings";
import { describeStatus } from "../../cli/commands/status.ts";
import { styleOf } from "../../cli/terminal/style.ts";
import { FakeSink } from "../cli/fake_surroundings.ts";

const [DAY_MS, MIB] = [86_400_000, 2 ** 20];
const N1 = { id: "n1", url: "http://n1", reachable: true, clusterVersionMax: 4, clockSkewMs: 0 };
const HOST = {
  timeMs: 100 * DAY_MS,
  unusable: [],
  faults: [],
  isReachable: false,
  shortOfRoom: false,
  lacks: [],
  syncMs: 100,
  eventLoopDelayMs: 50,
  retention: { ageMsMax: DAY_MS, revisionsMax: 1_000, bytesMax: MIB },
  process: { residentBytes: 900, residentBytesMax: 1_000, heapBytes: 80, heapBytesMax: 100 },
  certificate: { subject: "CN=ca", expiresMs: 130 * DAY_MS },
  disk: { usedBytes: 50 * MIB, boundBytes: 200 * MIB, freeBytes: 150 * MIB },
};
const MEMORY = {
  usedBytes: 9 * MIB,
  historyBytes: 0,
  leaseBytes: 0,
  quotaBytes: 10 * MIB,
  level: "ok",
} as const;

/** Every figure is at the limit of its check. */
const SOUND: ClusterStatusAnswer = {
  clusterId: "c",
  nodeId: "n1",
  leaderId: "n1",
  term: 1,
  memory: MEMORY,
  nodes: [N1, { ...N1, id: "n2", clockSkewMs: -1_000, host: HOST }],
};

const withPeer = (peer: object) => ({ nodes: [N1, { ...N1, id: "n2", ...peer }] });
const FULL_N1 = { ...N1, host: { ...HOST, shortOfRoom: true } };
const withHost = (host: object) => withPeer({ host: { ...HOST, ...host } });
const withBackup = (ageMs: number, failures: { nodeId: string; reason: string }[] = []) => ({
  backups: { intervalMs: DAY_MS, last: { nodeId: "n1", ageMs, revision: 1 }, failures },
});
const withDirectory = (changes: object) =>
  withHost({
    backups: { path: "/b", count: 2, keep: 24, shortOfRoom: false, others: [], ...changes },
  });
const BUCKET = { path: "s3://b/p", count: 2, keep: 24, shortOfRoom: false, others: [] };
/** Three members report one bucket. The first leads. */
const withBucket = (all: object, leader: object = {}) => ({
  ...withBackup(0),
  nodes: ["n1", "n2", "n3"].map((id, at) => ({
    ...N1,
    id,
    host: { ...HOST, bucket: { ...BUCKET, ...all, ...at === 0 && leader } },
  })),
});
const OTHER = { store: "ab", kind: "other", count: 3, file: "/b/f", revision: 9, ageMs: 0 };
const withOther = (kind: string) => withDirectory({ others: [{ ...OTHER, kind }] });
const expiringOn = (day: number) =>
  withHost({ certificate: { subject: "CN=ca", expiresMs: day * DAY_MS } });

const TROUBLES: readonly (readonly [Partial<ClusterStatusAnswer>, RegExp])[] = [
  [withPeer({ reachable: false }), /^member warning n2 does not respond/],
  [withPeer({ reachable: false, waitsFor: "connection" }), /^member warning n2 stays a learner/],
  [withPeer({ waitsFor: "quota", quotaBytes: 2 ** 23 }), /^quota warning n2 stays .* of 8 MiB/],
  [
    { ...withPeer({ reachable: false }), leaderId: null },
    /^member critical .* raftkv recover .* highest term, and then/,
  ],
  [withHost({ process: { ...HOST.process, residentBytes: 901 } }), /^memory warning .* of memory/],
  [withHost({ process: { ...HOST.process, heapBytes: 81 } }), /^memory warning .* of heap/],
  [withPeer({ clusterVersionMax: 3 }), /^version warning n2 holds the cluster at version 3/],
  [
    { ...withPeer({ clusterVersionMax: 3 }), clusterVersion: 4 },
    /^version warning n2 is limited to version 3, but the cluster has version 4 already/,
  ],
  [withPeer({ clockSkewMs: -5_000 }), /^clock warning The clock of n1 is 5 s ahead of that of n2/],
  [expiringOn(129), /^certificate warning .*"CN=ca".* expires in 29 d.* change the CA/],
  [expiringOn(101), /^certificate critical .* expires in 24 h/],
  [expiringOn(97), /^certificate critical .* expired 3 d ago/],
  [
    { expiringTokens: { count: 2, leftMs: 5_000, names: ["a", "b"] } },
    /^token warning The first of 2 tokens expires in 5 s: a, b\./,
  ],
  [{ idempotencyKeyKeptMs: 5_000 }, /^quota warning .* Idempotency-Key after only 5 s.* sessions/],
  [withHost({ unusable: ["secret"] }), /^credentials warning n2 cannot use its new secret/],
  [withHost({ faults: ["It is odd"] }), /^credentials warning n2 reports: It is odd\./],
  [{ memory: { ...MEMORY, level: "high" } }, /^quota warning .* at 9 MiB .* 10 MiB\. Delete/],
  [{ memory: { ...MEMORY, level: "full" } }, /^quota critical The store is full/],
  [withHost({ disk: { ...HOST.disk, freeBytes: 149 * MIB } }), /^disk warning .* 149 MiB free/],
  [{ nodes: [FULL_N1] }, /^disk critical The disk of n1.* outside its data/],
  [withHost({ shortOfRoom: true }), /^disk critical The disk of n2/],
  [withHost({ syncMs: 101 }), /^sync warning .* 101 ms/],
  [withHost({ eventLoopDelayMs: 51 }), /^processor warning .* n2 is busy: .* 51 ms late/],
  [withHost({ isReachable: true }), /^backup warning No member writes.* the option backupDir/],
  [withBackup(2 * DAY_MS + 1), /^backup critical The newest backup is 2 d old/],
  [
    withBackup(2 * DAY_MS, [{ nodeId: "n2", reason: "Full" }]),
    /^backup warning n2 cannot .*: Full/,
  ],
  [withDirectory({ shortOfRoom: true }), /^backup warning n2 has deleted .* 2 of 24/],
  [
    withOther("lost"),
    /^backup critical The store was set back.* RAFTKV_RESTORE=ab.* remove \/b --store ab on n2/,
  ],
  [
    withDirectory({ damaged: { count: 2, file: "/b/f" } }),
    /^backup warning n2 skips 2 damaged .*\/b\/f/,
  ],
  [withOther("other"), /^backup warning .* another store, ab,.* remove \/b --store ab on n2/],
  [withDirectory({ behindMs: 30_001 }), /^backup warning \/b on n2 is 30 s behind.* volume/],
  [withBucket({}, { behindMs: 30_001 }), /^backup warning s3:\/\/b\/p is 30 s behind.* network/],
  [withBucket({}, { behindMs: 3_600_001 }), /^backup critical s3:\/\/b\/p is 60 min behind/],
  [
    withBucket({ failure: "HTTP 403" }, { behindMs: 45_000 }),
    /^backup warning .* 45 s behind\. n1, n2, n3 cannot save backups: HTTP 403\. .* credentials\.$/,
  ],
  [
    withBucket({ failure: "Wrong key", lacksKey: true }, { failure: "Slow", lacksKey: false }),
    /^backup critical n2, n3 cannot save backups: Wrong key\. Give all members the same backup keys/,
  ],
  [
    withBucket({ damaged: { count: 1, file: "s3://b/p/f" } }),
    /^backup warning n1 skips a damaged backup: s3:\/\/b\/p\/f\. Check what else changes/,
  ],
  [
    withBucket({ others: [OTHER] }),
    /^backup warning .* remain on s3:\/\/b\/p \(.* run raftkv snapshot remove s3:\/\/b\/p --store ab\.$/,
  ],
  [
    { backups: { intervalMs: 1, last: null, failures: [{ nodeId: "n2", reason: "Full" }] } },
    /^backup critical n2 cannot/,
  ],
  [withHost({ lacks: ["tokens"] }), /^open_port warning .* raftkv auth enable/],
  [withHost({ lacks: ["tls"] }), /^open_port warning .* without TLS.*RAFTKV_TLS_MODE/],
];

Deno.test("findingsOf reports nothing for a healthy cluster, even from an earlier release's status", () => {
  assertEquals(findingsOf(SOUND), []);
  const { memory: _memory, ...earlier } = SOUND;
  assertEquals(findingsOf({ ...earlier, nodes: [{ id: "n1", url: "", reachable: true }] }), []);
});

Deno.test("a late target is put down to a busy processor only while that explains the lag", () => {
  const remedyOf = (behindMs: number, failure?: string) => {
    const bucket = { ...BUCKET, behindMs, ...failure && { failure } };
    const status = { ...SOUND, ...withBackup(0), ...withHost({ eventLoopDelayMs: 2_000, bucket }) };
    return findingsOf(status).find(({ kind }) => kind === "backup")!.remedy;
  };
  assertMatch(remedyOf(31_000), /give n2 more CPU time/);
  assertMatch(remedyOf(33_000), /network/);
  assertMatch(remedyOf(31_000, "HTTP 403"), /credentials/);
});

Deno.test("a target that is idle, or as late as a slow upload, gives no finding", () => {
  for (const behindMs of [0, 30_000]) {
    assertEquals(findingsOf({ ...SOUND, ...withBucket({}, { behindMs }) }), []);
  }
});

Deno.test("each failing target has one finding, also at a member that reports only its last failure", () => {
  const failures = [{ nodeId: "n1", reason: "Old" }, { nodeId: "n2", reason: "HTTP 500" }];
  const { nodes } = withHost({
    backups: { ...BUCKET, path: "/b", failure: "Full" },
    bucket: { ...BUCKET, failure: "HTTP 500" },
  });
  const findings = findingsOf({ ...SOUND, ...withBackup(0, failures), nodes });
  assertEquals(findings.map(({ problem, remedy }) => [problem, remedy.includes("volume")]), [
    ["n1 cannot save backups: Old.", true],
    ["n2 cannot save backups: Full.", true],
    ["n2 cannot save backups: HTTP 500.", false],
  ]);
});

Deno.test("raftkv status says once how far a shared bucket is behind, and why", () => {
  const style = styleOf(new FakeSink(), { env: () => undefined });
  const linesOf = (all: object, leader: object) =>
    describeStatus({ ...SOUND, ...withBucket(all, leader) }, style).split("\n").slice(6);
  assertEquals(linesOf({}, { behindMs: 0 }), ["s3://b/p is up to date"]);
  assertEquals(linesOf({ failure: "HTTP 500" }, { behindMs: 4_500 }), [
    "s3://b/p is 4 s behind",
    "n1, n2, n3 cannot save backups: HTTP 500",
  ]);
});

Deno.test("each kind of cluster problem produces exactly one finding with a remedy", () => {
  for (const [trouble, expected] of TROUBLES) {
    const findings = findingsOf({ ...SOUND, ...trouble });
    assertEquals(findings.length, 1, `${expected}`);
    const { kind, level, problem, remedy } = findings[0]!;
    assertMatch([kind, level, problem, remedy].join(" "), expected);
    assertMatch(remedy, /^[A-Z].*\.$/);
  }
});

Deno.test("a node that knows no members yet does not advise a recovery", () => {
  assertEquals(findingsOf({ ...SOUND, leaderId: null, nodes: [] }), []);
});

Deno.test("the remedy for another store's backups names each member's backup directory", () => {
  const others = [{ store: "ab", kind: "other", count: 1, file: "f", revision: 9, ageMs: 0 }];
  const nodes = ["/a", "/b", "/a"].map((path, at) => ({
    ...withDirectory({ path, others }).nodes[1]!,
    id: `n${at + 1}`,
  }));
  const { remedy } = findingsOf({ ...SOUND, nodes })[0]!;
  assertMatch(remedy, /remove \/a --store ab on n1, n3, and .* remove \/b --store ab on n2\.$/);
});

Deno.test("critical findings come first", () => {
  const findings = findingsOf({
    ...SOUND,
    nodes: [FULL_N1, { ...N1, id: "n2", reachable: false }],
  });
  assertEquals(findings.map(({ kind }) => kind), ["disk", "member"]);
});

Deno.test("a quota finding names the member that sets the quota, even if it is down", () => {
  const remedyWith = (...others: readonly object[]) => {
    const nodes = others.map((other, at) => ({ ...N1, id: `n${at + 1}`, ...other }));
    const findings = findingsOf({ ...SOUND, nodes, memory: { ...MEMORY, level: "full" } });
    return findings[0]!.remedy.split("the option quotaBytes) ")[1];
  };
  const [small, large] = [{ quotaBytes: 10 * MIB }, { quotaBytes: 99 * MIB }];
  assertEquals(remedyWith(small, small), "on n1, n2.");
  assertEquals(remedyWith(large, small), "on n2: the smallest quota counts.");
  assertEquals(
    remedyWith(large, large, { reachable: false }),
    "on n3: its quota counts until it returns or is removed.",
  );
});

Deno.test("a lost-quorum finding is dated from the member failure that broke the majority", () => {
  const nodes = [null, 40, 10, 30, 20].map((ageMs, at) => ({
    id: `n${at + 1}`,
    url: "",
    reachable: ageMs === null,
    ...ageMs !== null && { silentSince: { timeMs: 0, ageMs, isExact: true } },
  }));
  assertEquals(findingsOf({ ...SOUND, leaderId: null, nodes })[0]?.since?.ageMs, 20);
});
