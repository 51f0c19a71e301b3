// The rules on what leaders do with their followers: whom they make voters, what they send again,
// and that they give way when they leave. Each is broken once.

import { configurationOf, DEFAULT_TIMING, type LogIndex, type Message } from "@raftkv/core/raft";
import { assertViolates, type Impostor, Scene } from "../support/sim/impostors.ts";
import {
  accepted,
  append,
  chunk,
  chunkAnswer,
  configurationEntry,
  heartbeat,
  heartbeatAnswer,
  members,
  rejected,
  snapshot,
} from "../support/harness/raft_messages.ts";

const { electionTimeoutMsMin } = DEFAULT_TIMING;

Deno.test("the invariant checker rejects a leader that stays leader after its removal is committed", () =>
  assertViolates("I17 only voters count: a leader whose", (scene) => {
    const { n1, n2, n3 } = scene;
    const others = configurationOf(members(3).members.slice(1));
    for (const node of [n1, n2, n3]) {
      scene.writeEntries(node, [configurationEntry([1, 3], others)]);
    }
    scene.lead(n1);
    n1.configuration = others;
    n1.configurationIndex = 1;
    scene.step(n1, { commitIndex: 1 });
  }));

/** n1 has committed an entry of its own, and makes n4 a voter after `before`. */
function promote(scene: Scene, before: (scene: Scene, n4: Impostor) => void, behind = 0): void {
  const { n1, n2, n3 } = scene;
  const n4 = scene.join("n4");
  scene.write(n1, [3]).write(n2, [3]).lead(n1);
  const joined = { ...members(4), voters: members(3).voters, learners: [n4.id] };
  n1.configuration = joined;
  scene.step(n1, { commitIndex: 1 }).write(n3, [3]);
  for (const voter of [n2, n3]) scene.receive(n1, voter, accepted(3, 1));
  before(scene, n4);
  n1.configuration = { ...joined, voters: members(4).voters, votersOutgoing: joined.voters };
  n1.configurationIndex = 2 + behind;
  scene.step(n1);
}

const CAUGHT_UP = "I16 configurations: who comes to vote has caught up";

Deno.test("the invariant checker rejects promoting a learner that never responded", () =>
  assertViolates(CAUGHT_UP, (scene) => promote(scene, () => {})));

Deno.test("the invariant checker rejects promoting a learner that never accepted an append", () =>
  assertViolates(CAUGHT_UP, (scene) => {
    promote(scene, ({ n1 }, n4) => {
      scene.receive(n1, n4, heartbeatAnswer(3)).receive(
        n1,
        n4,
        rejected(3, { index: 1, hint: [0, 0] }),
      );
    });
  }));

Deno.test("the invariant checker rejects promoting a learner that has been silent for an election timeout", () =>
  assertViolates(CAUGHT_UP, (scene) => {
    promote(scene, ({ n1, n2 }, n4) => {
      scene.receive(n1, n4, accepted(3, 1));
      n1.clock.monotonicMs = electionTimeoutMsMin;
      scene.receive(n1, n2, heartbeatAnswer(3));
    });
  }));

Deno.test("the invariant checker rejects promoting a learner that is more than 1,000 entries behind", () =>
  assertViolates(CAUGHT_UP, (scene) => {
    promote(scene, ({ n1 }, n4) => scene.receive(n1, n4, accepted(3, 1)), 1_001);
  }));

Deno.test("the invariant checker rejects promoting a learner whose only acknowledgement is from an earlier term", () =>
  assertViolates(CAUGHT_UP, (scene) => {
    promote(scene, ({ n1 }, n4) => scene.receive(n1, n4, accepted(2, 1)));
  }));

Deno.test("the invariant checker allows promoting a learner that has caught up", () => {
  promote(new Scene(), (scene, n4) => {
    scene.receive(scene.n1, n4, accepted(3, 1));
    scene.n1.clock.monotonicMs = electionTimeoutMsMin - 1;
    scene.receive(scene.n1, scene.n2, heartbeatAnswer(3));
  }, 1_000);
});

/** n1 leads, has sent n2 the entries 4 and 5, and n2 has taken 4. */
function feeding(): Scene {
  const scene = new Scene();
  const { n1, n2 } = scene.lead(scene.n1);
  scene.send(append(3, { previous: [3, 3], entries: [3] })).send(
    append(3, { previous: [4, 3], entries: [3] }),
  );
  return scene.receive(n1, n2, accepted(3, 4)).step(n1).step(n1);
}

const LATE = "I47 late answers move nothing: nothing is sent again";

Deno.test("the invariant checker rejects a leader that resends entries after an outdated append rejection", () =>
  assertViolates(LATE, () => {
    const scene = feeding();
    const { n1, n2 } = scene;
    scene.receive(n1, n2, rejected(3, { index: 3, hint: [0, 0] })).step(n1);
    scene.send(append(3, { previous: [4, 3], entries: [3] }));
  }));

Deno.test("the invariant checker rejects a leader that resends entries later than the step that handled a heartbeat response", () =>
  assertViolates(LATE, () => {
    const scene = feeding();
    const { n1, n2 } = scene;
    scene.receive(n1, n2, heartbeatAnswer(3)).step(n1).step(n1);
    scene.send(append(3, { previous: [4, 3], entries: [3] }));
  }));

Deno.test("the invariant checker rejects a leader that sends the same commit index update twice", () =>
  assertViolates(LATE, () => {
    const announcement = append(3, { previous: [5, 3], commit: 5 });
    feeding().send(announcement).send(announcement);
  }));

Deno.test("the invariant checker rejects a leader that repeats a probe after the rejection of a different append", () =>
  assertViolates(LATE, () => {
    const scene = feeding();
    const { n1, n2 } = scene;
    scene.receive(n1, n2, heartbeatAnswer(3)).step(n1).send(append(3, { previous: [4, 3] }));
    scene.receive(n1, n2, rejected(3, { index: 5, hint: [0, 0] })).step(n1);
    scene.send(append(3, { previous: [4, 3] }));
  }));

Deno.test("the invariant checker rejects an append to a follower that is being sent a snapshot", () =>
  assertViolates(LATE, () => {
    const scene = feeding();
    const { n1, n2 } = scene;
    scene.send(chunk(3, { meta: snapshot([4, 3]) }));
    scene.receive(n1, n2, rejected(3, { index: 5, hint: [0, 0] })).step(n1);
    scene.send(append(3, { previous: [4, 3] }));
  }));

Deno.test("the invariant checker rejects a leader that resends entries that the follower already acknowledged", () =>
  assertViolates("I47 late answers move nothing: what was", () => {
    const scene = feeding();
    const { n1, n2 } = scene;
    scene.receive(n1, n2, rejected(3, { index: 5, hint: [0, 0] })).step(n1);
    scene.send(append(3, { previous: [3, 3], entries: [3] }));
  }));

Deno.test("the invariant checker allows probing a follower that reconnects right after installing a snapshot", () => {
  const scene = feeding();
  const { n1, n2 } = scene;
  scene.send(chunk(3, { meta: snapshot([4, 3]) }));
  scene.receive(n1, n2, chunkAnswer(3, { index: 4, next: 4, installed: true }));
  scene.receive(n1, n2, accepted(3, 5)).step(n1).step(n1);
  scene.tell(n1, { kind: "peer_up", peer: n2.id });
  scene.step(n1).send(append(3, { previous: [5, 3] }));
});

Deno.test("the invariant checker allows resending after a rejection, corruption, reconnect, lost append or snapshot", () => {
  const again = (before: (scene: Scene) => void, index = 4) => {
    const scene = feeding();
    before(scene);
    scene.step(scene.n1).send(append(3, { previous: [index, 3] }));
  };
  again((scene) => scene.receive(scene.n1, scene.n2, rejected(3, { index: 5, hint: [4, 3] })));
  again((scene) => scene.receive(scene.n1, scene.n2, accepted(3, 4)));
  again((scene) => scene.receive(scene.n1, scene.n2, heartbeatAnswer(3)));
  again((scene) => scene.tell(scene.n1, { kind: "peer_up", peer: scene.n2.id }));
  again((scene) => scene.tell(scene.n1, { kind: "peer_down", peer: scene.n2.id }));
  again((scene) => {
    const damaged = rejected(3, { index: 5, hint: [2, 3], isDamaged: true });
    scene.receive(scene.n1, scene.n2, damaged);
  }, 2);
  again((scene) => {
    scene.send(chunk(3, { meta: snapshot([4, 3]) }));
    const installed = chunkAnswer(3, { index: 4, next: 4, installed: true });
    scene.receive(scene.n1, scene.n2, installed);
  });
  again((scene) => {
    scene.send(chunk(3, { meta: snapshot([4, 3]) }));
    scene.tell(scene.n1, {
      kind: "chunk_read",
      to: scene.n2.id,
      index: 4 as LogIndex,
      chunk: null,
    });
  });
  again((scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3]).write(n2, [3]).step(n1, { commitIndex: 1 });
    n1.configuration = configurationOf(members(3).members.filter(({ id }) => id !== n2.id));
    n1.configurationIndex = 1;
    scene.step(n1);
    n1.configuration = members(3);
    n1.configurationIndex = 2;
  }, 0);
});

Deno.test("the invariant checker allows a deposed leader's last heartbeat to use match indexes from its term", () => {
  const scene = new Scene();
  const { n1, n2 } = scene.lead(scene.n1);
  const deposing = rejected(4, { index: 0, hint: [0, 0] });
  scene.receive(n1, n2, accepted(3, 5)).receive(n1, n2, deposing).keep(n1, 4);
  n1.role = "follower";
  scene.receive(n1, n2, deposing).step(n1).send(heartbeat(3, { commit: 5 }));
});

/** n1 has acknowledged entry 3 to n2, in a step before the present one. */
function promised(message: Message = accepted(3, 3)): Scene {
  const scene = new Scene();
  const { n1 } = scene.write(scene.n1, [3, 3, 3]);
  return scene.step(n1).send(message).step(n1);
}

const KEPT = "I15 match index: what was acknowledged is not refused";

Deno.test("the invariant checker rejects a follower whose rejection reports a shorter log than it acknowledged", () =>
  assertViolates(KEPT, () => {
    promised().send(rejected(3, { index: 9, hint: [2, 3] }));
  }));

Deno.test("the invariant checker rejects a follower that rejects an append at an index that it acknowledged", () =>
  assertViolates(KEPT, () => {
    promised().send(rejected(3, { index: 3, hint: [3, 3] }));
  }));

Deno.test("the invariant checker rejects a follower that rejects an append at the index of its installed snapshot", () =>
  assertViolates(KEPT, () => {
    const installed = chunkAnswer(3, { index: 3, next: 4, installed: true });
    promised(installed).send(rejected(3, { index: 3, hint: [3, 3] }));
  }));

Deno.test("the invariant checker rejects two append rejections in response to one message from an old term", () =>
  assertViolates(KEPT, () => {
    const scene = promised();
    const refusal = rejected(3, { index: 3, hint: [3, 3] });
    scene.receive(scene.n1, scene.n2, heartbeat(2)).send(refusal).send(refusal);
  }));

Deno.test("the invariant checker rejects an append rejection at an acknowledged index that no old-term message explains", () =>
  assertViolates(KEPT, () => {
    const scene = promised();
    scene.receive(scene.n1, scene.n2, heartbeat(2)).send(rejected(3, { index: 2, hint: [3, 3] }));
  }));

Deno.test("the invariant checker rejects an append rejection in response to a message received before a crash", () =>
  assertViolates(KEPT, () => {
    const scene = promised();
    scene.receive(scene.n1, scene.n2, heartbeat(2)).observer.onCrashed(scene.n1.id);
    scene.send(rejected(3, { index: 3, hint: [3, 3] }));
  }));

Deno.test("the invariant checker allows a follower's delayed rejection of a message from an old term", () => {
  const refusal = rejected(3, { index: 3, hint: [3, 3] });
  const early = new Scene();
  early.write(early.n1, [3, 3, 3]).receive(early.n1, early.n2, heartbeat(2)).step(early.n1);
  early.send(accepted(3, 3)).step(early.n1).send(refusal);

  // What is refused besides is no answer to it.
  const late = promised();
  late.receive(late.n1, late.n2, heartbeat(2)).send(rejected(3, { index: 4, hint: [3, 3] }));
  late.send(refusal);
});

Deno.test("the invariant checker allows rejecting appends past the log's end, after corruption, or from an old leader", () => {
  promised().send(rejected(3, { index: 4, hint: [3, 3] }));
  promised().send(rejected(3, { index: 3, hint: [0, 0], isDamaged: true }));
  promised().send(rejected(3, { index: 3, hint: [2, 3] }), undefined, "n3");
  const again = promised();
  again.receive(again.n1, again.n2, heartbeat(2)).send(rejected(3, { index: 3, hint: [3, 3] }));

  // What was said before may leave after, if both waited for the disk.
  const scene = promised(accepted(3, 1));
  const refusal = { to: scene.n2.id, message: rejected(3, { index: 9, hint: [1, 3] }) };
  scene.send(accepted(3, 3)).send(refusal.message);
  scene.step(scene.n1).observer.onReleased(scene.n1, [refusal]);
  scene.observer.onSent(scene.n1, refusal);
});

/** n1 has sent n2 an entry that n2 says nothing of, for longer than an election timeout. */
function unanswered(): Scene {
  const scene = feeding();
  scene.n1.clock.monotonicMs = electionTimeoutMsMin + 1;
  return scene;
}

Deno.test("the invariant checker rejects a leader that does not resend a lost append", () =>
  assertViolates("I50 lost appends are sent again", () => {
    const scene = unanswered();
    const { n1, n2 } = scene;
    scene.receive(n1, n2, heartbeatAnswer(3)).step(n1).step(n1);
  }));

Deno.test("the invariant checker requires no resend to a silent, caught-up, recently heard or snapshot-bound follower", () => {
  const owesNothing = (before: (scene: Scene) => void) => {
    const scene = unanswered();
    before(scene);
    scene.receive(scene.n1, scene.n2, heartbeatAnswer(3)).step(scene.n1).step(scene.n1);
  };
  const silent = unanswered();
  silent.step(silent.n1).step(silent.n1);
  owesNothing((scene) => scene.receive(scene.n1, scene.n2, accepted(3, 5)));
  owesNothing((scene) =>
    scene.receive(scene.n1, scene.n2, rejected(3, { index: 9, hint: [4, 3] }))
  );
  owesNothing((scene) => scene.tell(scene.n1, { kind: "peer_up", peer: scene.n2.id }));
  owesNothing((scene) => scene.send(chunk(3, { meta: snapshot([4, 3]) })));
  owesNothing((scene) => {
    const { n1, n2 } = scene;
    scene.write(n1, [3, 3, 3, 3]).write(n2, [3, 3, 3, 3]);
    scene.step(n1, { commitIndex: 4, appliedIndex: 4, snapshotIndex: 4 });
  });
  owesNothing(({ n1 }) => n1.clock.monotonicMs = electionTimeoutMsMin);

  const again = unanswered();
  again.receive(again.n1, again.n2, heartbeatAnswer(3)).step(again.n1);
  again.send(append(3, { previous: [4, 3] })).step(again.n1);
});
