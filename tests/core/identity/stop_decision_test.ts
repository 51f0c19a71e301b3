// The facts that stop a node, and those that do not.

import { assertEquals } from "@std/assert";
import { compareStores } from "@raftkv/core/identity";
import {
  decideWhetherNodeMustStop,
  type IdentityObservation,
  type NodeWithClusterSetting,
  type OwnMembership,
  type QuorumConfirmedMemberList,
} from "@raftkv/core/replica";
import {
  configurationOf,
  ContentsOutvotedError,
  type LogIndex,
  LogSetBackError,
  type Member,
  type NodeId,
  RESTORED_INDEX_MIN,
} from "@raftkv/core/raft";

const [N1, N2] = ["n1", "n2"] as [NodeId, NodeId];

/** Parses `n1=A n2`: members, and their directories where those are known. */
function members(text: string): Member[] {
  return text.split(" ").map((word) => {
    const [id, incarnation] = word.split("=");
    return {
      id: id as NodeId,
      url: `http://${id}`,
      ...incarnation === undefined ? {} : { incarnation },
    };
  });
}

/** Returns n1, whose directory is `A`. */
function own(logged: string, fields: Partial<OwnMembership> = {}): OwnMembership {
  const configuration = configurationOf(members(logged));
  return {
    clusterId: "c",
    storeId: "s",
    revision: 1,
    self: members("n1=A")[0]!,
    configuration,
    index: 10,
    hasCorruption: false,
    ...fields,
  };
}

function list(
  text: string,
  fields: Partial<QuorumConfirmedMemberList> = {},
): QuorumConfirmedMemberList {
  return {
    clusterId: "c",
    storeId: "s",
    revision: 1,
    members: members(text),
    index: 20,
    committed: true,
    ...fields,
  };
}

/** Returns the reason to continue, or else the action with its reason. */
function verdictOn(facts: IdentityObservation): string {
  const { action, reason } = decideWhetherNodeMustStop(facts);
  return action === "continue" ? reason : `${action} ${reason.kind}`;
}

function standingIn(list: QuorumConfirmedMemberList, own: OwnMembership): string {
  return verdictOn({ kind: "member_list", own, list });
}

Deno.test("compareStores decides by cluster id, then store id, then the members' data directory ids", () => {
  const store = { clusterId: "c", storeId: "s", members: members("n1=A n2=B n3") };
  const cases = [
    [{}, "unknown"],
    [{ clusterId: "c", storeId: null }, "unknown"],
    [{ clusterId: "d", storeId: "s" }, "other"],
    [{ storeId: "t", members: store.members }, "other"],
    [{ storeId: "s", members: members("n1=X") }, "same"],
    [{ members: members("n1=A n2=X") }, "other"],
    [{ members: members("n1=A n3=C") }, "same"],
    [{ members: members("n1 n3=C n4=D") }, "unknown"],
  ] as const;
  for (const [other, relation] of cases) {
    assertEquals(compareStores(store, other), relation, JSON.stringify(other));
    assertEquals(compareStores(other, store), relation, JSON.stringify(other));
  }
});

Deno.test("a member list without its directory makes an empty node exit, but not a node with a damaged log", () => {
  const standings = (hasCorruption: boolean) =>
    ["n2=B", "n1=X n2=B", "n1=A n2=B"].map((text) =>
      standingIn(list(text), own("n1 n2", { storeId: null, index: 0, hasCorruption }))
    );
  assertEquals(standings(false), ["exit removed", "exit other_directory", "member"]);
  assertEquals(standings(true), ["no_proof", "no_proof", "member"]);
});

Deno.test("a node exits as removed only on a committed, newer member list from its own store", () => {
  const cases = [
    [list("n1=A n2=B"), "member"],
    [list("n2=B n3=C"), "exit removed"],
    [list("n2=B n3=C", { storeId: null }), "exit removed"],
    [list("n4=D n5=E", { storeId: null }), "no_proof"],
    [list("n4=D n5=E"), "exit removed"],
    [list("n2=B n3=C", { committed: false }), "no_proof"],
    [list("n2=B n3=C", { clusterId: "d" }), "other_store"],
    [list("n4=D", { storeId: "t" }), "other_store"],
    [list("n2=X", { storeId: null }), "other_store"],
    [list("n1=X n2 n3", { storeId: null }), "other_store"],
    [list("n2=B", { index: 2 }), "no_proof"],
  ] as const;
  for (const [shown, standing] of cases) {
    assertEquals(standingIn(shown, own("n1=A n2=B n3=C")), standing, JSON.stringify(shown));
  }
});

Deno.test("a wiped node, or one removed in its own log, exits even on a member list that is not newer", () => {
  const emptied = own("n1 n2 n3", { storeId: null, index: 0 });
  assertEquals(standingIn(list("n1=X n2=B n3=C"), emptied), "exit other_directory");
  assertEquals(standingIn(list("n2=B n3=C", { index: 5 }), own("n2=B n3=C")), "exit removed");
});

Deno.test("a node exits for another store's member list only if that store met a founder that its own never did", () => {
  const healed = list("n1=X n2=Y n3.0123abcd=Z", { storeId: "t" });
  assertEquals(standingIn(healed, own("n1=A n2=B n3")), "exit other_directory");
  assertEquals(standingIn(healed, own("n1=A n2=B n3=C")), "other_store");
  assertEquals(
    standingIn(list("n1=X n2=Y n3", { storeId: "t" }), own("n1=A n2=B n3")),
    "other_store",
  );
});

Deno.test("a wiped founder is fenced only if it is a sole voter and peers know it by another data directory", () => {
  const founder = own("n1=A", { storeId: "t", index: 1 });
  const grown = list("n1=X n2=B n3=C");
  const successor = { ...members("n4=D")[0]!, url: "http://n1" };
  const cases = {
    "an emptied founder": [founder, grown, true],
    "one that had healed before": [founder, list("n1.0123abcd=X n2=B"), true],
    "one that was replaced at its URL": [founder, { ...grown, members: [successor] }, true],
    "one that was removed": [founder, list("n2=B n3=C"), false],
    "one that they never met": [founder, list("n1 n2=B n3=C"), false],
    "another cluster": [founder, { ...grown, clusterId: "d" }, false],
    "a second voter": [own("n1=A n5=E", { storeId: "t" }), grown, false],
    "a restored store": [{ ...founder, index: RESTORED_INDEX_MIN }, grown, false],
    "its own successor": [own("n1=A"), list("n1=A n1.0123abcd=X"), false],
    "old disks of its own store": [own("n1=A"), { ...grown, index: 5 }, false],
  } as const;
  for (const [name, [node, shown, yields]] of Object.entries(cases)) {
    const { action } = decideWhetherNodeMustStop({
      kind: "conflicting_membership",
      own: node,
      witness: N2,
      list: shown,
    });
    assertEquals(action, yields ? "fence" : "continue", name);
  }
});

Deno.test("a node exits with url_in_use only if the process at its URL has the same id and data directory", () => {
  const node = { clusterId: "c", nodeId: N1, members: members("n1=A n2=B") };
  const verdictAtUrl = (text: string, index: number) => {
    const answer = { ...node, members: members(text), index };
    return verdictOn({ kind: "own_url", own: node, url: "http://n1", answer });
  };
  assertEquals(verdictAtUrl("n1=A n2=B", 2), "exit url_in_use");
  assertEquals(verdictAtUrl("n1=X", 2), "no_proof");
  assertEquals(verdictAtUrl("n1 n2", 0), "no_proof");
});

Deno.test("a starting node that has just joined exits only if the member list shows it was removed", () => {
  const joined = own("n1", { storeId: null, index: 0, configuration: configurationOf([]) });
  const verdicts = ["n2=B", "n1=X n2=B", "n1 n2=B"]
    .map((text) => verdictOn({ kind: "member_list_at_start", own: joined, list: list(text) }));
  assertEquals(verdicts, ["exit removed", "no_proof", "member"]);
});

Deno.test("a node is fenced if a listed member that it has never met holds another cluster's data", () => {
  const verdictOf = (logged: string, clusterId: string) => {
    const own = { clusterId: "c", nodeId: N1, members: members(logged) };
    return verdictOn({ kind: "member_cannot_start", own, member: N2, clusterId });
  };
  assertEquals(verdictOf("n1=A n2", "d"), "fence other_cluster");
  assertEquals(verdictOf("n1=A n2", "c"), "no_proof");
  assertEquals(verdictOf("n1=A n2=B", "d"), "no_proof");
});

Deno.test("an empty node waits if a listed member follows another cluster, and exits if it leads one", () => {
  const member = members("n2=B")[0]!;
  const own = { ...members("n1")[0]!, clusterId: "c" };
  const surveys = [{ member, answer: { clusterId: "d", nodeId: N2, members: [member], index: 1 } }];
  const leaders = [{ url: member.url, clusterId: "d" }];
  assertEquals(
    decideWhetherNodeMustStop({ kind: "survey", own, surveys, leaders: [] }).action,
    "wait",
  );
  assertEquals(verdictOn({ kind: "survey", own, surveys, leaders }), "exit other_leader");
});

Deno.test("a node that ran alone exits once the cluster in its settings exists, unless it was restored", () => {
  const listed = { clusterId: "d", members: members("n1 n2") };
  const alone = { clusterId: "c", nodeId: N1, members: members("n1=A"), snapshotIndex: 0, listed };
  const verdictOf = (own: NodeWithClusterSetting, index: number) => {
    const surveys = [{ member: listed.members[1]!, answer: { ...listed, nodeId: N2, index } }];
    return verdictOn({ kind: "listed_cluster", own, surveys });
  };
  assertEquals(verdictOf(alone, 0), "needs_confirmation");
  assertEquals(verdictOf(alone, 1), "exit listed_cluster_exists");
  assertEquals(verdictOf({ ...alone, snapshotIndex: RESTORED_INDEX_MIN }, 1), "no_proof");
  assertEquals(verdictOf({ ...alone, members: members("n1=A n3=C") }, 1), "no_proof");
});

Deno.test("any failure stops a node, but only a log set back or an outvoted content hash fences its data", () => {
  const [last, index] = [1, 2] as [LogIndex, LogIndex];
  const verdicts = [
    new LogSetBackError({ to: index, last }),
    new ContentsOutvotedError({ index, hashes: new Map([[N1, "a"], [N2, "b"]]), nodeId: N1 }),
    new Error("A disk has failed"),
    undefined,
  ].map((error) => verdictOn({ kind: "failure", error }));
  assertEquals(verdicts, ["fence set_back", "fence outvoted", "exit failure", "exit failure"]);
});
