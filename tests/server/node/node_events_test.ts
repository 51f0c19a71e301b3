import { assertEquals, assertMatch } from "@std/assert";
import type { NodeId, Term } from "@raftkv/core/raft";
import { describeReport, eventToReport } from "@raftkv/server/log";
import { positionOf } from "../../support/storage/fixtures.ts";
import {
  explainPeerConnectFailure,
  type NodeEvent,
  ReplicaObserver,
} from "../../../server/monitor/node_events.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

const INTACT = { isWhole: true, isStateLost: false, lost: [] };
const LOST = [positionOf(2, 1), positionOf(3, 1)];

/** Returns the events of each of these changes of a replica. */
function eventsOf(changes: readonly object[]): readonly NodeEvent[][] {
  let events: NodeEvent[] = [];
  const observer = new ReplicaObserver((event) => void events.push(event));
  const state = {
    id: "n3" as NodeId,
    stepDownReason: null,
    leaderId: null,
    term: 0 as Term,
    damage: INTACT,
    isShortOfRoom: false,
    reports: new Map(),
    contents: { isCompared: false, agreement: null, difference: null },
  };
  return changes.map((change) => {
    events = [];
    observer.review(Object.assign(state, change));
    return events;
  });
}

Deno.test("ReplicaObserver emits leader_elected once per leader and term, and leader_lost once", () => {
  const [first, second] = ["n1", "n2"] as NodeId[];
  const changes = [
    { term: 1 },
    { leaderId: first },
    {},
    { term: 2 },
    { leaderId: second },
    { leaderId: null, term: 3 },
    { term: 4 },
  ];
  assertEquals(eventsOf(changes), [
    [],
    [{ kind: "leader_elected", leaderId: first!, term: 1 as Term }],
    [],
    [{ kind: "leader_elected", leaderId: first!, term: 2 as Term }],
    [{ kind: "leader_elected", leaderId: second!, term: 2 as Term }],
    [{ kind: "leader_lost", leaderId: second!, term: 3 as Term }],
    [],
  ]);
});

Deno.test("a leader logs why it stepped down, even if it learns of the new leader at the same time", () => {
  const changes = [
    { leaderId: "n3", term: 1 },
    { leaderId: "n1", term: 2, stepDownReason: "later_term" },
  ];
  assertEquals(
    eventsOf(changes)[1]!.map((event) => describeReport(eventToReport(event), { node: "n3" })),
    [
      "stepped down, and is in term 2: another member has begun a later term",
      "n1 leads in term 2",
    ],
  );
});

Deno.test("ReplicaObserver emits damaged once for lost log entries, and repaired when they are restored", () => {
  const changes = [
    {},
    { damage: { isWhole: false, isStateLost: false, lost: LOST } },
    { damage: { isWhole: false, isStateLost: false, lost: LOST.slice(1) } },
    { damage: INTACT },
  ];
  assertEquals(eventsOf(changes), [
    [],
    [{ kind: "damaged", lostEntries: 2, isStateLost: false }],
    [],
    [{ kind: "repaired" }],
  ]);
});

Deno.test("ReplicaObserver emits short_of_room once for a full disk, and has_room when space is freed", () => {
  const changes = [false, true, true, false].map((isShortOfRoom) => ({ isShortOfRoom }));
  assertEquals(eventsOf(changes), [[], [{ kind: "short_of_room" }], [], [{ kind: "has_room" }]]);
});

Deno.test("explainPeerConnectFailure names a forgotten --join as the usual cause of wrong_cluster", () => {
  assertMatch(
    explainPeerConnectFailure("Peer refused: wrong_cluster", FLAG_NAMES),
    /usually .* without --join/,
  );
});

Deno.test("explainPeerConnectFailure adds advice to a bad_proof peer refusal and leaves other reasons unchanged", () => {
  for (const by of ["Peer refused", "Refused the peer"]) {
    const text = explainPeerConnectFailure(`${by}: bad_proof`, FLAG_NAMES);
    assertEquals(text, `${by}: bad_proof (the secrets differ: give all members the same one)`);
  }
  for (const reason of ["Connection closed (1005)", "Peer refused: superseded", "bad_proof"]) {
    assertEquals(explainPeerConnectFailure(reason, FLAG_NAMES), reason);
  }
});
