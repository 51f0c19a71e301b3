// What `raftkv health` concludes from the views of several nodes.

import { assertEquals, assertStringIncludes } from "@std/assert";
import type { HostJson } from "@raftkv/core/api";
import {
  findingsWithBrokenLinks,
  type HealthAndStatus,
  mergeFindings,
  writeRefusalOf,
} from "../../../../cli/commands/health/views.ts";

const IDS = ["n1", "n2", "n3"];
const HOST: Omit<HostJson, "shortOfRoom"> = {
  timeMs: 0,
  unusable: [],
  faults: [],
  isReachable: false,
  lacks: [],
  process: { residentBytes: 1, residentBytesMax: 100, heapBytes: 1, heapBytesMax: 100 },
  retention: { ageMsMax: 1, revisionsMax: 1, bytesMax: 1 },
};

interface Seen {
  readonly misses?: readonly string[];
  readonly fullDisks?: readonly string[];
  readonly leaderId?: string | null;
  readonly clusterId?: string;
}

function viewOf(
  nodeId: string,
  seen: Seen = {},
): Required<Pick<HealthAndStatus, "health" | "status">> {
  const { misses = [], fullDisks = [], leaderId = "n1", clusterId = "c1" } = seen;
  const nodes = IDS.map((id) => {
    const host = { ...HOST, shortOfRoom: fullDisks.includes(id) };
    return {
      id,
      url: `http://${id}.test`,
      ...misses.includes(id) ? { reachable: false } : { reachable: true, host },
    };
  });
  const shortOfRoom = fullDisks.includes(nodeId);
  return {
    health: { status: "ok", nodeId, clusterId, role: "follower", leaderId, shortOfRoom },
    status: { clusterId, nodeId, leaderId, term: 1, nodes },
  };
}

function problemsIn(...views: readonly HealthAndStatus[]): string[] {
  return mergeFindings(views.flatMap((view) => findingsWithBrokenLinks(view, views)))
    .map(({ level, problem }) => `${level}: ${problem}`);
}

Deno.test("health reports a broken link, not a down member, if another node can reach that member", () => {
  const n1 = viewOf("n1", { misses: ["n3"] });
  const link = ["warning: The link between n1 and n3 is down, although both run."];
  assertEquals(problemsIn(n1, viewOf("n2"), viewOf("n3", { misses: ["n1"] })), link);
  assertEquals(problemsIn(n1, viewOf("n2")), link);
  const silent = ["warning: n3 does not respond."];
  assertEquals(problemsIn(n1, viewOf("n2", { misses: ["n3"] })), silent);
  assertEquals(problemsIn(n1, viewOf("n3", { clusterId: "other" })), silent);
});

Deno.test("health's advice for a broken link names the dialled URL, whichever end reports it", () => {
  const views = [viewOf("n1", { misses: ["n3"] }), viewOf("n2"), viewOf("n3", { misses: ["n1"] })];
  for (const view of [views[0]!, views[2]!]) {
    const { remedy } = findingsWithBrokenLinks(view, views)[0]!;
    assertStringIncludes(remedy, "n1 dials the advertised URL http://n3.test.");
  }
});

Deno.test("health reports partitioned nodes as broken links, which are critical only if there is no leader", () => {
  const alone = (id: string) =>
    viewOf(id, { misses: IDS.filter((other) => other !== id), leaderId: null });
  assertEquals(problemsIn(viewOf("n1", { misses: ["n3"] }), alone("n3")), [
    "warning: The link between n1 and n3 is down, although both run.",
    "warning: The link between n2 and n3 is down, although both run.",
  ]);
  const levels = problemsIn(...IDS.map(alone)).map((line) => line.slice(0, 18));
  assertEquals(levels, Array(3).fill("critical: The link"));
});

Deno.test("writeRefusalOf returns storage_full if the leader's or too many disks are full, and no_leader without one", () => {
  const refusalAt = (view: HealthAndStatus, ...others: HealthAndStatus[]) =>
    writeRefusalOf(view, [view, ...others]);
  assertEquals(refusalAt(viewOf("n2", { fullDisks: ["n2"] })), undefined);
  assertEquals(refusalAt(viewOf("n1", { fullDisks: ["n2", "n3"] })), "storage_full");
  const cutOff = viewOf("n2", { fullDisks: ["n2"], misses: ["n3"] });
  assertEquals([refusalAt(cutOff), refusalAt(cutOff, viewOf("n1"))], ["storage_full", undefined]);
  assertEquals(refusalAt(viewOf("n2", { fullDisks: ["n1"] })), "storage_full");
  const [follower, leader] = ["n2", "n1"].map((id) => viewOf(id, { fullDisks: ["n1"] }).health);
  assertEquals(refusalAt({ health: follower! }, { health: leader! }), "storage_full");
  const { status } = viewOf("n2", { leaderId: null });
  assertEquals(refusalAt({ health: follower!, status }), "no_leader");
});

Deno.test("a member's downtime starts when the last node lost contact, and exact times take precedence over estimates", () => {
  const sinceIn = (...onsets: readonly (readonly [ageMs: number, isExact: boolean])[]) => {
    const views = onsets.map(([ageMs, isExact], at): HealthAndStatus => {
      const { health, status } = viewOf(IDS[at]!, { misses: ["n3"] });
      const silentSince = { timeMs: 0, ageMs, isExact };
      const nodes = status.nodes.map((node) => node.reachable ? node : { ...node, silentSince });
      return { health, status: { ...status, nodes } };
    });
    const [finding] = mergeFindings(views.flatMap((view) => findingsWithBrokenLinks(view, views)));
    return finding?.since?.ageMs;
  };
  assertEquals([sinceIn([5, true], [9, true]), sinceIn([9, true], [5, true])], [5, 5]);
  assertEquals([sinceIn([9, true], [5, false]), sinceIn([5, false], [9, true])], [9, 9]);
  assertEquals([sinceIn([9, false], [5, false]), sinceIn([5, false], [9, false])], [9, 9]);
});
