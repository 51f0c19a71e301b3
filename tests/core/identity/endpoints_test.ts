import { assertEquals } from "@std/assert";
import {
  decodeStoreMediaRange,
  encodeStoreMediaRange,
  findReplacementStore,
  groupByStore,
  type NodeStoreReport,
  replacementBeganEmpty,
  type StoreIdentity,
} from "@raftkv/core/identity";

const OWN = { clusterId: "c", storeId: "own" };
const ANEW = { clusterId: "c", storeId: "anew" };
const RESTORED = { clusterId: "d", storeId: "restored" };
const NO_ID = { clusterId: "c" };

const serving = (store: StoreIdentity): NodeStoreReport => ({
  store,
  wasMember: true,
  lacksQuorum: false,
});
const LEFT_OVER = { ...serving(OWN), lacksQuorum: true };

Deno.test("successorOf picks a new store only if it has clearly replaced the client's current one", () => {
  const table: readonly [string, NodeStoreReport[], StoreIdentity | null][] = [
    ["an outage", [], null],
    ["a new start of all", [serving(ANEW)], ANEW],
    ["a new start of most", [serving(ANEW), serving(ANEW), LEFT_OVER], ANEW],
    ["a recovery", [serving(RESTORED), LEFT_OVER, LEFT_OVER], RESTORED],
    ["a quorum remains", [serving(RESTORED), serving(RESTORED), serving(OWN)], null],
    ["a quorum of an earlier release remains", [serving(RESTORED), serving(NO_ID)], null],
    ["a lost disk during a restart", [serving(ANEW), LEFT_OVER], null],
    ["a stranger", [{ ...serving(RESTORED), wasMember: false }], null],
    ["two equal candidates", [serving(ANEW), serving(RESTORED)], null],
    ["a larger candidate", [serving(ANEW), serving(RESTORED), serving(RESTORED)], RESTORED],
  ];
  for (const [name, witnesses, expected] of table) {
    assertEquals(findReplacementStore(OWN, witnesses), expected, name);
  }
});

Deno.test("groupByStore puts a node without a store id into an existing group, without merging two groups", () => {
  assertEquals(groupByStore([NO_ID, OWN, ANEW], (store) => store), [[OWN, NO_ID], [ANEW]]);
});

Deno.test("decodeStoreMediaRange reads the store id only from the RaftKV media type in an Accept header", () => {
  assertEquals(decodeStoreMediaRange(`a/b;store=x, ${encodeStoreMediaRange(OWN)}`), OWN);
  assertEquals(
    decodeStoreMediaRange(`${encodeStoreMediaRange(NO_ID)}, a/b;store=x`).storeId,
    undefined,
  );
  assertEquals(decodeStoreMediaRange('application/vnd.raftkv; store="own"; cluster=c'), OWN);
  assertEquals(decodeStoreMediaRange("application/json;store=x"), {});
  assertEquals(encodeStoreMediaRange({ clusterId: "a, b", storeId: null }), null);
});

Deno.test("replacementBeganEmpty detects a fresh replacement store by its low log index, or else by an equal cluster id", () => {
  const cases = [
    { clusterId: "a", membersIndex: 3, isEmpty: true },
    { clusterId: "b", membersIndex: 3, isEmpty: true },
    { clusterId: "b", membersIndex: 1_000_000_000, isEmpty: false },
    { clusterId: "a", membersIndex: null, isEmpty: true },
    { clusterId: "b", membersIndex: null, isEmpty: false },
  ];
  for (const { isEmpty, ...successor } of cases) {
    assertEquals(
      replacementBeganEmpty(successor, { clusterId: "a" }),
      isEmpty,
      JSON.stringify(successor),
    );
  }
});
