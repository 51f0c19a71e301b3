import {
  type BatchId,
  DEFAULT_TIMING,
  type LogIndex,
  type NodeId,
  type Term,
} from "@raftkv/core/raft";
import { assertViolates, type Impostor, Scene } from "../support/sim/impostors.ts";
import {
  accepted,
  configurationEntry,
  entries,
  heartbeat,
  members,
  preVoteRequest,
  snapshot,
  vote,
  voteRequest,
} from "../support/harness/raft_messages.ts";

Deno.test("the invariant checker rejects two leaders in a term", () =>
  assertViolates("I1 election safety", (scene) => {
    const { n1, n2, n3 } = scene;
    scene.lead(n1);
    n3.disk.hardState = { term: 3 as Term, votedFor: n2.id };
    n2.role = "leader";
    scene.step(n2);
  }));

Deno.test("the invariant checker rejects a durable vote that changes within its term", () =>
  assertViolates("I2 one durable vote", (scene) => {
    scene.keep(scene.n1, 4, "n2" as NodeId).keep(scene.n1, 4, "n3" as NodeId);
  }));

Deno.test("the invariant checker rejects a second vote in a term, also after a crash", () =>
  assertViolates("I2 one durable vote: one vote", (scene) => {
    const { n1 } = scene;
    n1.disk.hardState = { term: 3 as Term, votedFor: "n2" as NodeId };
    scene.vote(3);
    scene.observer.onCrashed(n1.id);
    n1.disk.hardState = { term: 3 as Term, votedFor: "n3" as NodeId };
    scene.vote(3, n1, "n3");
  }));

Deno.test("the invariant checker rejects a vote sent before it is durable", () =>
  assertViolates("I2 one durable vote: a vote is durable", (scene) => {
    scene.vote(3);
  }));

Deno.test("the invariant checker rejects a candidate whose own vote is not durable", () =>
  assertViolates("I2 one durable vote", (scene) => {
    scene.send(voteRequest(3, [0, 0]));
  }));

Deno.test("the invariant checker rejects a persisted term that decreases", () =>
  assertViolates("I3 durable terms: a durable term", (scene) => {
    scene.keep(scene.n1, 4).keep(scene.n1, 3);
  }));

Deno.test("the invariant checker rejects a message sent in a term that is not yet durable", () =>
  assertViolates("I3 durable terms: no message", (scene) => {
    scene.send(heartbeat(4));
  }));

Deno.test("the invariant checker rejects a leader that truncates its own log", () =>
  assertViolates("I4 leader append-only", (scene) => {
    scene.write(scene.n1, [3, 3]).lead(scene.n1);
    scene.n1.disk.lastIndex = 1 as LogIndex;
    scene.step(scene.n1);
  }));

Deno.test("the invariant checker rejects two logs that differ before an equal entry", () =>
  assertViolates("I5 log matching", (scene) => {
    scene.write(scene.n1, [1, 3]).write(scene.n2, [2, 3]);
  }));

Deno.test("the invariant checker rejects two entries of one index and term that differ", () =>
  assertViolates("I5 log matching", (scene) => {
    const [entry] = entries(0, [3]);
    scene.write(scene.n1, [3]).writeEntries(scene.n2, [{ ...entry!, payload: new Uint8Array(9) }]);
  }));

Deno.test("the invariant checker rejects a leader whose log lacks a committed entry", () =>
  assertViolates("I6 leader completeness", (scene) => {
    const { n1, n2, n3 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.keep(n3, 4, n3.id).lead(n3);
  }));

Deno.test("the invariant checker rejects applying an entry that is not committed", () =>
  assertViolates("I7 committed prefixes agree", (scene) => {
    scene.write(scene.n1, [3]).apply(scene.n1, scene.n1.log[0]!);
  }));

Deno.test("the invariant checker rejects applying an entry that differs from the committed one", () =>
  assertViolates("I7 committed", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.apply(n2, { ...n2.log[0]!, payload: new Uint8Array(9) });
  }));

Deno.test("the invariant checker rejects overwriting a committed entry on disk", () =>
  assertViolates("I8 committed for good", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1).write(n2, [4]);
  }));

Deno.test("the invariant checker rejects a commit that is not on a majority's disks", () =>
  assertViolates("I9 commit by quorum", (scene) => {
    scene.write(scene.n1, [3]).lead(scene.n1, 1);
  }));

Deno.test(
  "the invariant checker rejects a commit in a joint configuration without a majority of both the old and the new voters",
  () =>
    assertViolates("I9 commit by quorum", (scene) => {
      const { n1, n2 } = scene;
      const voters = members(1).voters;
      n1.configuration = { ...members(3), voters, votersOutgoing: members(3).voters };
      scene.write(n1, [3]).write(n2, [3]).lead(n1, 1).write(n1, [3, 3]).lead(n1, 2);
    }),
);

Deno.test(
  "the invariant checker rejects a follower that advances the commit index before any leader has",
  () =>
    assertViolates("I9 commit by quorum: only", (scene) => {
      scene.write(scene.n1, [3]).write(scene.n2, [3]).step(scene.n1, { commitIndex: 1 });
    }),
);

Deno.test("the invariant checker rejects committing an earlier term's entry by counting replicas", () =>
  assertViolates("I10 own term only", (scene) => {
    scene.write(scene.n1, [2]).write(scene.n2, [2]).lead(scene.n1, 1);
  }));

Deno.test("the invariant checker rejects a commit index that decreases while a node runs", () =>
  assertViolates("I11 commit monotony", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3, 3]).write(n2, [3, 3]).lead(n1, 2).lead(n1, 1);
  }));

Deno.test("the invariant checker rejects a restarted node whose commit index is beyond its durable log", () =>
  assertViolates("I11 commit monotony", (scene) => {
    scene.n1.claims = { commitIndex: 1 as LogIndex };
    scene.start(scene.n1);
  }));

Deno.test("the invariant checker rejects an applied index beyond the commit index", () =>
  assertViolates("I12 order of progress: a snap", (scene) => {
    scene.step(scene.n1, { appliedIndex: 1 });
  }));

Deno.test("the invariant checker rejects an applied index that decreases", () =>
  assertViolates("I12 order of progress: what is", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.step(n1, { appliedIndex: 1 }).step(n1, { appliedIndex: 0 });
  }));

Deno.test("the invariant checker rejects compacting log entries that no snapshot covers", () =>
  assertViolates("I12 order of progress: only", (scene) => {
    scene.n1.compactedBelow = 1;
    scene.step(scene.n1);
  }));

Deno.test("the invariant checker rejects an entry applied twice", () =>
  assertViolates("I12 order of application: entries", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.apply(n1, n1.log[0]!).apply(n1, n1.log[0]!);
  }));

Deno.test("the invariant checker rejects skipping a committed command when applying the log", () =>
  assertViolates("I12 order of application: no command", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3, 3]).write(n2, [3, 3]).lead(n1, 2).apply(n1, n1.log[1]!);
  }));

Deno.test(
  "the invariant checker rejects equal logs with different states",
  () =>
    assertViolates("I13 equal states: equal logs give equal st", (scene) => {
      const { n1, n2 } = scene;
      const terms = new Array(8).fill(3);
      scene.write(n1, terms).write(n2, terms).lead(n1, 8);
      for (const node of [n1, n2]) {
        for (const entry of node.log) {
          node.stateHash = `${node.id}`;
          scene.apply(node, entry);
        }
      }
    }),
);

Deno.test("the invariant checker rejects equal logs with different snapshots", () =>
  assertViolates("I13 equal states", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.observer.onSnapshot(n1, snapshot([1, 3]));
    scene.observer.onSnapshot(n2, { ...snapshot([1, 3]), digest: "e".repeat(64) });
  }));

Deno.test("the invariant checker rejects an installed snapshot whose digest matches no snapshot that was taken", () =>
  assertViolates("I13 equal states", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
    scene.observer.onSnapshot(n1, snapshot([1, 3]));
    scene.observer.onInstalled(n2, { ...snapshot([1, 3]), digest: "e".repeat(64) });
  }));

Deno.test("the invariant checker rejects a vote for a candidate whose log is behind the voter's", () =>
  assertViolates("I14 votes for what is up to date", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [2, 2]).keep(n1, 3, n2.id);
    scene.receive(n1, n2, voteRequest(3, [1, 2])).send(vote(3, true));
  }));

Deno.test("the invariant checker rejects an acknowledgement of an entry that differs from the leader's", () =>
  assertViolates("I15 match index", (scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).lead(n1).write(n2, [2]);
    n2.disk.hardState = { term: 3 as Term, votedFor: null };
    scene.send(accepted(3, 1), n2, "n1");
  }));

/** A leader of three that has committed in its own term. */
function leading(scene: Scene): Impostor {
  const { n1, n2 } = scene;
  scene.write(n1, [3]).write(n2, [3]).lead(n1, 1);
  return n1;
}

Deno.test(
  "the invariant checker rejects a membership change before the previous one is committed",
  () =>
    assertViolates("I16 configurations: one", (scene) => {
      const n1 = leading(scene);
      for (const configurationIndex of [2, 3]) {
        n1.configurationIndex = configurationIndex;
        scene.step(n1);
      }
    }),
);

Deno.test("the invariant checker rejects a membership change before the leader has committed an entry in its own term", () =>
  assertViolates("I16 configurations: a leader", (scene) => {
    const n1 = leading(scene);
    n1.role = "follower";
    scene.step(n1).keep(n1, 4, n1.id).lead(n1, 1);
    n1.configurationIndex = 2;
    scene.step(n1);
  }));

Deno.test(
  "the invariant checker rejects a membership change whose old and new quorums need not overlap",
  () =>
    assertViolates("I16 configurations: any", (scene) => {
      const n1 = leading(scene);
      n1.configuration = { ...members(3), voters: ["n1", "n4", "n5"] as NodeId[] };
      n1.configurationIndex = 2;
      scene.step(n1);
    }),
);

Deno.test(
  "the invariant checker rejects a node that does not use the latest configuration in its log",
  () =>
    assertViolates("I16 configurations: the last", (scene) => {
      const entry = configurationEntry([1, 3], members(1));
      const batch = { ticket: 7 as BatchId, hardState: null, entries: [entry], repairs: [] };
      scene.n1.configuration = members(1);
      scene.observer.onWriting(scene.n1, batch);
      scene.n1.configuration = members(3);
      scene.observer.onWriting(scene.n1, batch);
    }),
);

Deno.test("the invariant checker rejects a restart with an outdated membership", () =>
  assertViolates("I16 configurations: the last", (scene) => {
    scene.writeEntries(scene.n1, [configurationEntry([1, 3], members(3))]).start(scene.n1);
  }));

Deno.test("the invariant checker rejects a leader elected by too few votes", () =>
  assertViolates("I17 only voters count", (scene) => {
    scene.n1.role = "leader";
    scene.keep(scene.n1, 3, scene.n1.id).step(scene.n1);
  }));

Deno.test("the invariant checker rejects a leader whose own vote is not durable", () =>
  assertViolates("I2 one durable vote: a vote is", (scene) => {
    const { n1 } = scene;
    n1.configuration = members(1);
    n1.role = "leader";
    scene.step(n1);
  }));

Deno.test("the invariant checker rejects a leader elected with a learner's vote", () =>
  assertViolates("I17 only voters count", (scene) => {
    const { n1, n2 } = scene;
    n1.configuration = { ...members(3), voters: ["n1", "n3"] as NodeId[], learners: [n2.id] };
    scene.lead(n1);
  }));

Deno.test("the invariant checker rejects a snapshot that includes uncommitted entries", () =>
  assertViolates("I18 snapshots: a snapshot ends", (scene) => {
    scene.observer.onSnapshot(scene.n1, snapshot([1, 3]));
  }));

Deno.test(
  "the invariant checker rejects a snapshot whose membership differs from the log's",
  () =>
    assertViolates("I18 snapshots: a snapshot holds", (scene) => {
      const { n1, n2 } = scene;
      const log = [configurationEntry([1, 3], members(3))];
      scene.writeEntries(n1, log).writeEntries(n2, log).lead(n1, 1);
      scene.observer.onSnapshot(n1, { ...snapshot([1, 3]), configuration: members(1) });
    }),
);

Deno.test("the invariant checker rejects a store revision that decreases while a node runs", () =>
  assertViolates("I26 revisions: a revision", (scene) => {
    scene.step(scene.n1, { revision: 2 }).step(scene.n1, { revision: 1 });
  }));

Deno.test("the invariant checker rejects equal logs with different revisions", () =>
  assertViolates("I26 revisions: equal logs", (scene) => {
    scene.step(scene.n1, { revision: 2 }).step(scene.n2, { revision: 3 });
  }));

Deno.test("the invariant checker accepts a valid run with elections, commits, a restart and a membership change", () => {
  const scene = new Scene();
  const { n1, n2, n3 } = scene;
  scene.send(preVoteRequest(9, [0, 0]));
  scene.write(n1, [3]).keep(n1, 3, n1.id).send(voteRequest(3, [1, 3])).send(accepted(3, 1));
  scene.write(n2, [3]).lead(n1, 1).apply(n1, n1.log[0]!);
  scene.observer.onCrashed(n1.id);
  scene.start(n1).apply(n1, n1.log[0]!);
  scene.write(n3, [3]).keep(n3, 4, n3.id).lead(n3, 1);
  const joint = {
    ...members(3),
    voters: ["n1", "n2"] as NodeId[],
    votersOutgoing: members(3).voters,
  };
  scene.write(n3, [3, 4]).write(n2, [3, 4]).lead(n3, 2);
  for (const voter of [n1, n2]) scene.receive(n3, voter, accepted(4, 1));
  n3.configuration = joint;
  n3.configurationIndex = 3;
  scene.step(n3);
});

Deno.test("the invariant checker allows a leader elected by delayed votes in an old term to lack later commits", () => {
  const scene = new Scene();
  const { n1, n2, n3 } = scene;
  scene.keep(n3, 3, n3.id).voteFor(n3, n2);
  scene.keep(n1, 4, n1.id).write(n1, [4]).write(n2, [4]).lead(n1, 1);
  n3.role = "leader";
  scene.receive(n3, n2, vote(3, true)).step(n3);
});

Deno.test("the invariant checker allows a leader to commit and step down in the same step", () => {
  const scene = new Scene();
  const { n1, n2 } = scene;
  scene.write(n1, [3]).write(n2, [3]).lead(n1);
  n1.role = "follower";
  scene.keep(n1, 4).step(n1, { commitIndex: 1 });
});

Deno.test(
  "the invariant checker rejects a deposed leader that committed an earlier term's entry by counting replicas",
  () =>
    assertViolates("I10 own term only", (scene) => {
      const { n1, n2 } = scene;
      scene.write(n1, [2]).write(n2, [2]).lead(n1);
      n1.role = "follower";
      scene.keep(n1, 4).step(n1, { commitIndex: 1 });
    }),
);

Deno.test("the invariant checker allows a node that lost its snapshot to restart with an outdated membership", () => {
  const scene = new Scene();
  const { n1 } = scene;
  scene.writeEntries(n1, [configurationEntry([1, 3], members(3))]);
  n1.disk.baseIndex = 1 as LogIndex;
  scene.start(n1);
});

Deno.test("the invariant checker allows a received snapshot to be on disk before the node is notified", () => {
  const scene = new Scene();
  scene.n1.compactedBelow = 5;
  scene.n1.disk.snapshotIndex = 5 as LogIndex;
  scene.step(scene.n1);
});

Deno.test("the invariant checker rejects a leader that keeps sending heartbeats after its disk has hung for three election timeouts", () =>
  assertViolates("I41", (scene) => {
    const { n1, observer } = scene;
    scene.lead(n1);
    observer.onWriting(n1, { ticket: 7 as BatchId, hardState: null, entries: [], repairs: [] });
    n1.clock.monotonicMs = 3 * DEFAULT_TIMING.electionTimeoutMsMax;
    scene.send(heartbeat(3));
    n1.clock.monotonicMs++;
    scene.send(heartbeat(3));
  }));

Deno.test("the invariant checker allows a leader with no pending disk write to send heartbeats indefinitely", () => {
  const scene = new Scene();
  const { n1, observer } = scene;
  scene.lead(n1);
  const batch = { ticket: 7 as BatchId, hardState: null, entries: [], repairs: [] };
  observer.onWriting(n1, batch);
  observer.onPersisted(n1, batch);
  n1.clock.monotonicMs = 1_000_000;
  scene.send(heartbeat(3));
});
