import { assert, assertEquals } from "@std/assert";
import { configurationOf, type Member, type NodeId, RESTORED_INDEX_MIN } from "@raftkv/core/raft";
import { healingChange, nextHealingStep, type Survey } from "@raftkv/core/replica";
import { movesToSwapUrls, nextConfiguration } from "../../../core/raft/membership/membership.ts";

const memberOf = (id: string): Member => ({ id: id as NodeId, url: `http://${id.slice(0, 2)}` });
const [N1, N2, N3] = [memberOf("n1"), memberOf("n2"), memberOf("n3")];
const MET = [N1, N2, N3].map((member) => ({ ...member, incarnation: "old" }));

const roster = (members: readonly Member[], { clusterId = "c", index = 5 } = {}) => ({
  clusterId,
  index,
  members,
  nodeId: N1.id,
});

Deno.test("a node with an empty disk bootstraps a cluster only if no listed member can have data, else waits or rejoins", () => {
  const cases: readonly (readonly [Survey["answer"], Survey["answer"], string])[] = [
    ["empty", "empty", "first_start"],
    ["empty", roster([N1, N2, N3], { clusterId: "typo", index: 0 }), "first_start"],
    [roster([N1, N2, N3]), "empty", "first_start"],
    ["empty", null, "wait"],
    [roster([N1, N2, N3]), null, "wait"],
    [roster([N1], { clusterId: "other" }), "empty", "wait"],
    [roster(MET), null, "rejoin"],
    [roster([N1, N2, N3]), roster(MET), "rejoin"],
    [roster([N1, N3]), "empty", "rejoin"],
    [roster(MET, { clusterId: "grown" }), "empty", "rejoin"],
    [roster([N1], { clusterId: "recovered", index: RESTORED_INDEX_MIN }), "empty", "rejoin"],
  ];
  for (const [at, [first, third, kind]] of cases.entries()) {
    const surveys = [{ member: N1, answer: first }, { member: N3, answer: third }];
    assertEquals(nextHealingStep({ ...N2, clusterId: "c" }, surveys).kind, kind, `case ${at}`);
  }
});

Deno.test("healingChange gives a wiped node's new identity its old role and removes its earlier rejoin attempts", () => {
  const [earlier, successor] = [memberOf("n2.00000001"), memberOf("n2.00000002")];
  const changeIn = (voters: Member[], learner?: { replaces?: NodeId }): unknown[] => {
    const base = configurationOf(voters);
    const { add: [added], remove } = healingChange(
      learner === undefined ? base : {
        ...base,
        members: [...voters, earlier],
        learners: [earlier.id],
        candidates: learner.replaces ? [{ id: earlier.id, replaces: learner.replaces }] : [],
      },
      successor,
    );
    return [added?.votes, added?.replaces, ...remove];
  };
  assertEquals(changeIn([N1, N2, N3]), [true, "n2"]);
  assertEquals(changeIn([N1, { ...N2, url: "http://moved" }, N3]), [true, "n2"]);
  assertEquals(changeIn([N1]), [true, null]);
  assertEquals(changeIn([N1, N2, N3], { replaces: N2.id }), [true, "n2", earlier.id]);
  assertEquals(changeIn([N1, N3], { replaces: N3.id }), [true, "n3", earlier.id]);
  assertEquals(changeIn([N1, N3], {}), [false, null, earlier.id]);
});

Deno.test("a wiped node that rejoins at another member's URL replaces its own old identity, not that member", () => {
  const successor = { ...memberOf("n2.00000001"), url: N3.url };
  const current = configurationOf(MET);
  const change = healingChange(current, successor);
  const next = nextConfiguration(current, change, { hasCaughtUp: () => false });
  assert(typeof next !== "string");
  assertEquals(next.candidates, [{ id: successor.id, replaces: N2.id }]);
  assertEquals(next.members.map(({ url }) => url), [N1.url, N3.url, N3.url, N2.url]);

  const move = movesToSwapUrls(next.members, [N1.url, N3.url]);
  const moved = nextConfiguration(next, { ...change, add: [], move }, { hasCaughtUp: () => false });
  assert(typeof moved !== "string", "a member and its successor move together");
  assertEquals(moved.members.map(({ url }) => url), [N3.url, N1.url, N1.url, N2.url]);
});
