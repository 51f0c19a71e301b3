// The evidence that makes a member leave or yield, and the evidence that does not.

import { assertEquals } from "@std/assert";
import {
  compareStores,
  isFromSelf,
  type MemberList,
  mustYield,
  type OwnMembership,
  standingIn,
} from "@raftkv/core/identity/internal";
import { configurationOf, type Member, type NodeId, RESTORED_INDEX_MIN } from "@raftkv/core/raft";

const N1 = "n1" as NodeId;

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
    self: members("n1=A")[0]!,
    configuration,
    index: 10,
    isDamaged: false,
    ...fields,
  };
}

function list(text: string, fields: Partial<MemberList> = {}): MemberList {
  return {
    clusterId: "c",
    storeId: "s",
    members: members(text),
    index: 20,
    committed: true,
    ...fields,
  };
}

Deno.test("two stores compare by the strongest evidence that both give", () => {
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

Deno.test("a node whose evidence is damaged does not leave like one that has no data", () => {
  const standings = (isDamaged: boolean) =>
    ["n2=B", "n1=X n2=B", "n1=A n2=B"].map((text) =>
      standingIn(list(text), own("n1 n2", { storeId: null, index: 0, isDamaged }))
    );
  assertEquals(standings(false), ["removed", "other_directory", "member"]);
  assertEquals(standings(true), ["unknown", "unknown", "member"]);
});

Deno.test("a member leaves only by a committed and later list of its own store", () => {
  const cases = [
    [list("n1=A n2=B"), "member"],
    [list("n2=B n3=C"), "removed"],
    [list("n2=B n3=C", { storeId: null }), "removed"],
    [list("n4=D n5=E", { storeId: null }), "unknown"],
    [list("n4=D n5=E"), "removed"],
    [list("n2=B n3=C", { committed: false }), "unknown"],
    [list("n2=B n3=C", { clusterId: "d" }), "other_store"],
    [list("n4=D", { storeId: "t" }), "other_store"],
    [list("n2=X", { storeId: null }), "other_store"],
    [list("n1=X n2 n3", { storeId: null }), "other_store"],
    [list("n2=B", { index: 2 }), "unknown"],
  ] as const;
  for (const [shown, standing] of cases) {
    assertEquals(standingIn(shown, own("n1=A n2=B n3=C")), standing, JSON.stringify(shown));
  }
});

Deno.test("an emptied member, and one whose own log lacks it, leave by any list of their cluster", () => {
  const emptied = own("n1 n2 n3", { storeId: null, index: 0 });
  assertEquals(standingIn(list("n1=X n2=B n3=C"), emptied), "other_directory");
  assertEquals(standingIn(list("n2=B n3=C", { index: 5 }), own("n2=B n3=C")), "removed");
});

Deno.test("a member of a second store leaves only for a store that has met a founder which its own has not", () => {
  const healed = list("n1=X n2=Y n3.0123abcd=Z", { storeId: "t" });
  assertEquals(standingIn(healed, own("n1=A n2=B n3")), "other_directory");
  assertEquals(standingIn(healed, own("n1=A n2=B n3=C")), "other_store");
  assertEquals(
    standingIn(list("n1=X n2=Y n3", { storeId: "t" }), own("n1=A n2=B n3")),
    "other_store",
  );
});

Deno.test("only a sole voter yields, and only to members that know it by another directory", () => {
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
    assertEquals(mustYield(node, shown), yields, name);
  }
});

Deno.test("a node with the same id and another directory is no copy", () => {
  const node = { clusterId: "c", nodeId: N1, members: members("n1=A n2=B") };
  assertEquals(isFromSelf({ ...node, index: 2 }, node), true);
  assertEquals(isFromSelf({ ...node, members: members("n1=X"), index: 2 }, node), false);
  assertEquals(isFromSelf({ ...node, members: members("n1 n2"), index: 0 }, node), false);
});
