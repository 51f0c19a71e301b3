import { assertEquals } from "@std/assert";
import { type LogIndex, type NodeId, RESTORED_INDEX_MIN } from "@raftkv/core/raft";
import { type RosterAnswer, SecondStoreGuard } from "@raftkv/core/replica";

const [N2, N3] = ["n2", "n3"] as [NodeId, NodeId];

/** Reads the directories of n1, n2 and n3: a letter each, `?` for unknown, `-` for no member. */
function membersOf(directories: string) {
  return [...directories].flatMap((incarnation, at) => {
    const member = { id: `n${at + 1}` as NodeId, url: `http://n${at + 1}` };
    return incarnation === "-" ? [] : incarnation === "?" ? member : { ...member, incarnation };
  });
}

function ofN3(directories: string, fields: Partial<RosterAnswer> = {}): RosterAnswer {
  return { clusterId: "c", nodeId: N3, members: membersOf(directories), index: 2, ...fields };
}

/** The guard of n1, whose directory is `A`. */
function guardOf(directories: string, index: number, { isStateLost = false } = {}) {
  const effects: string[] = [];
  const members = membersOf(directories);
  const damage = { isWhole: !isStateLost, lost: [], isStateLost };
  const guard = new SecondStoreGuard({
    clusterId: "c",
    incarnation: "A",
    replica: { id: "n1" as NodeId, members, configurationIndex: index as LogIndex, damage },
    push: () => effects.push("message"),
    onFenced: ({ kind }) => effects.push(kind),
  });
  return { guard, effects };
}

Deno.test("an empty node is fenced, and gets no more messages, if a member has a conflicting store", () => {
  const elsewhere = membersOf("abc").map((member) => ({ ...member, url: "http://elsewhere" }));
  const cases: [RosterAnswer, string][] = [
    [ofN3("???", { index: 0 }), "message"],
    [ofN3("?bc"), "message"],
    [ofN3("Abc"), "message"],
    [ofN3("abc", { nodeId: N2 }), "message"],
    [ofN3("abc", { clusterId: "other", members: elsewhere }), "other_cluster"],
    [ofN3("--c", { clusterId: "other" }), "other_cluster"],
    [ofN3("-b-", { clusterId: "other", nodeId: N2 }), "other_cluster"],
    [ofN3("???", { clusterId: "other", index: 0 }), "message"],
    [ofN3("abc"), "other_directory"],
    [ofN3("abc", { clusterId: "other" }), "other_directory"],
    [ofN3("-bc"), "removed"],
    [ofN3("--c", { clusterId: "other", index: RESTORED_INDEX_MIN }), "restored"],
  ];
  for (const [answer, effect] of cases) {
    const { guard, effects } = guardOf("???", 0);
    guard.onAnswer(N3, answer);
    guard.onMessage({ kind: "tick" });
    assertEquals(effects, [effect], JSON.stringify(answer));
  }
});

Deno.test("a conflicting membership response fences a node with data only if the responder's incarnation is unknown to it", () => {
  const answers = {
    restored: ofN3("--c", { clusterId: "other", index: RESTORED_INDEX_MIN }),
    other_cluster: ofN3("--c", { clusterId: "other" }),
    removed: ofN3("-bc"),
  };
  for (const [fence, answer] of Object.entries(answers)) {
    const [caughtUp, foundedAnew] = [guardOf("ABC", 2), guardOf("AB?", 2)];
    for (const { guard } of [caughtUp, foundedAnew]) guard.onAnswer(N3, answer);
    assertEquals([caughtUp.effects, foundedAnew.effects], [[], [fence]]);
  }
});

Deno.test("a node that lost its membership with a corrupt snapshot does not probe members as an empty node would", () => {
  assertEquals(guardOf("???", 0).guard.membersToAsk.length, 2);
  assertEquals(guardOf("???", 0, { isStateLost: true }).guard.membersToAsk, []);
});

Deno.test("peers with conflicting incarnation ids never connect, and only a never-seen member can fence the node", () => {
  const cases = [
    { why: "a late member", own: "AB?", peer: "??c", links: true },
    { why: "the data return", own: "AB?", peer: "abc", ends: true },
    { why: "the peer lost its volume", own: "ABC", peer: "?bc" },
    { why: "a superseded directory", own: "ABC", peer: "abc" },
    { why: "a removed member", own: "AB-", peer: "abc" },
    { why: "a restore", own: "AB?", peer: "abc", index: RESTORED_INDEX_MIN },
    { why: "a third member was in both stores", own: "AB?", peer: "?bc" },
    { why: "an uncommitted entry", own: "ABC", peer: "AbC", links: true },
  ];
  for (const { why, own, peer, index = 2, links = false, ends = false } of cases) {
    const { guard, effects } = guardOf(own, index);
    assertEquals([guard.onRoster(ofN3(peer)), effects.length > 0], [links, ends], why);
  }
});
