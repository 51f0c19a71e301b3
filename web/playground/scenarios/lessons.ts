/**
 * The lessons. The conditions of each script assert what its text claims.
 *
 * @module
 */

import { holdersOf, leaderOf } from "../record/frame.ts";
import type { Scenario, Script } from "../run/scenario.ts";
import {
  answered,
  committed,
  converged,
  fresh,
  holds,
  is,
  led,
  node,
  quiet,
  told,
} from "./conditions.ts";

const COPIES: Scenario = {
  title: "Why three machines?",
  intro:
    "A machine can fail at any moment, so three of them keep a copy of the same number, x. Each circle is one machine, called a node. Raft is the method by which they agree. One node, the leader, wears a crown and decides the order of all changes.",
  setup: led(3),
  steps: [{
    text:
      "A program asks the leader to set x to 2. The leader adds this change to its list of changes, the log, and sends it to the others. It reports success once two of the three have saved it: a majority.",
    rule: "C-1",
    script: ["write n1", told("write", 2), converged],
  }, {
    question: {
      text: "Now the leader, n1, loses its power. Is x=2 gone?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text:
      "The other two notice that it is gone, and vote for one of themselves as the new leader. Both have x=2, so the program can go on.",
    rule: "E-2",
    script: ["kill n1", (frame) => leaderOf(frame) !== undefined, converged],
  }, {
    question: {
      text:
        "n3 fails too. A program asks n2, the last node, to set x to 3. Does n2 report success?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text:
      "One of three is no majority. n2 cannot tell whether the others have failed, or are working on without it. It lets the program wait, so that two different values of x can never both count.",
    rule: "C-1",
    script: ["kill n3", "write n2", is("n2", "follower"), told("write", 3, { outcome: "waiting" })],
  }, {
    text:
      "n1 starts again, with what it had saved. Two nodes are a majority: they choose a leader, both save x=3, and the program hears of its success. Then n3 returns, and gets what it has missed. The next lessons show how voting and saving work.",
    rule: "R-2",
    script: ["restart n1", told("write", 3), "restart n3", converged],
  }],
};

const ELECTION: Scenario = {
  title: "An election",
  intro:
    "Three nodes start without a leader, as followers. Elections are numbered, and the time from one to the next is a term. The ring around each is its election timer, set to a random length. Only a leader's messages keep it from running out.",
  setup: fresh(3),
  steps: [{
    text:
      "The timer of n1 runs out first. It asks who would vote for it. This trial, the pre-vote, starts no new term, so a node that cannot win disturbs nobody.",
    rule: "E-3",
    script: ["timeout n1", is("n1", "candidate")],
  }, {
    question: {
      text:
        "n1 is now a candidate in term 1. Suppose that n3 dies before it votes. Can n1 still win?",
      choices: ["Yes", "No"],
      answer: "Yes",
    },
    text:
      "Its own vote and that of n2 are two of three. Each node votes once in a term and writes the vote to disk first, so no rival can have a majority too.",
    rule: "E-1",
    script: ["kill n3", is("n1", "leader")],
  }, {
    text:
      "n1 opens its term with an empty entry, the no-op, and records the members in a second one. n3 returns and follows. From now on each heartbeat refills the timers.",
    rule: "E-8",
    script: ["restart n3", converged],
  }],
};

const WRITE: Scenario = {
  title: "A write",
  intro:
    "The cluster stores one value, x. Follow a write from its client to the moment at which no crash can lose it.",
  setup: led(3),
  steps: [{
    text:
      "The disks of both followers hang. n1 appends x=2 to its log, writes it to its own disk and sends it out. The dashed entries are only in memory.",
    rule: "R-2",
    script: [
      "disk n2 hung",
      "disk n3 hung",
      "write n1",
      node("n3", ({ lastIndex }) => lastIndex === 4),
    ],
  }, {
    question: {
      text:
        "All three nodes have x=2, and one disk has it. When is the client told that it is safe?",
      choices: ["Now", "With two disks", "With three disks"],
      answer: "With two disks",
    },
    text:
      "The disk of n2 recovers, and only then does n2 acknowledge. Two of three disks are a majority: n1 commits the entry, applies it and answers.",
    rule: "C-1",
    script: [told("write", 2, { outcome: "waiting" }), "disk n2 ok", told("write", 2)],
  }, {
    text:
      "The followers learn the commit index from the leader's next message, and apply the entry too. The slowest disk never delayed the client.",
    rule: "C-3",
    script: ["disk n3 ok", converged],
  }],
};

const SPLIT_BRAIN: Scenario = {
  title: "A harmless split brain",
  intro:
    "Two nodes can believe at the same time that they lead. See why only one of them can commit.",
  setup: led(5),
  steps: [{
    text:
      "A partition leaves n1 with n2 alone, and a slow clock keeps n1 from noticing. It accepts x=2, which reaches two disks of five.",
    rule: "C-1",
    script: ["partition n1,n2 n3,n4,n5", "clock n1 0.25", "write n1", holds("n2", 2)],
  }, {
    text:
      "The other three hear no leader and elect one for term 2. Now there are two leaders, in different terms.",
    rule: "E-9",
    script: [node("n4", ({ commitIndex }) => commitIndex === 4), is("n1", "leader")],
  }, {
    question: {
      text: "x=2 waits on one side. A client sends x=3 to the other. Which write is acknowledged?",
      choices: ["x=2", "x=3", "Both"],
      answer: "x=3",
    },
    text: "Only one side can have a majority. x=3 is committed, and the client of x=2 still waits.",
    rule: "C-1",
    script: ["write n4", told("write", 3), told("write", 2, { outcome: "waiting" })],
  }, {
    text:
      "The network heals. n1 sees the later term and steps down. Its entry x=2 is replaced, which breaks no promise. n1 then hands the write to the new leader, and only now is it acknowledged.",
    rule: "R-3",
    script: ["heal", "clock n1 1", told("write", 2), converged],
  }],
};

/** Parts (a) to (d) of figure 8 of the Raft paper. */
export const FIGURE_8: Scenario = {
  title: "Figure 8",
  intro:
    "The subtlest case of the Raft paper: an entry is on a majority of disks, and is still not safe. Leaders send one entry at a time here.",
  setup: { ...led(5), isOneByOne: true },
  steps: [{
    text: "(a) n1 leads term 1. Its entry 4, x=2, reaches only n2.",
    rule: "C-1",
    script: ["partition n1,n2 n3,n5 n4,n5", "write n1", holds("n2", 2)],
  }, {
    text:
      "(b) n5 wins term 2 with n3 and n4. It writes an entry 4 of its own, and is cut off before that reaches anyone.",
    rule: "R-1",
    script: [
      is("n5", "leader"),
      "partition n1,n2 n1,n3",
      node("n5", ({ durableIndex }) => durableIndex === 4),
    ],
  }, {
    text:
      "(c) n1 wins term 3 and copies its old entry 4 to n3. Now x=2 is on three disks of five, and n1 knows it.",
    rule: "R-2",
    script: [
      node(
        "n1",
        ({ progress }) => progress.some(({ id, matchIndex }) => id === "n3" && matchIndex === 4),
      ),
      node("n1", ({ term }) => term === 3),
    ],
  }, {
    question: {
      text: "x=2 is on a majority of disks. Can it still be replaced?",
      choices: ["Yes", "No"],
      answer: "Yes",
    },
    text:
      "(d) n1 is cut off. The log of n5 ends in term 2, later than that of n3, so n5 wins and replaces x=2.",
    rule: "E-2",
    script: [
      "partition n3,n5 n4,n5",

      (frame) => !holdersOf(frame, "x=2").includes("n3"),
    ],
  }, {
    text:
      "That is why n1 did not commit x=2: a leader counts copies only for entries of its own term. The client was promised nothing. Its write is acknowledged only as a new entry of the new leader.",
    rule: "C-2",
    script: [committed, "heal", told("write", 2), converged],
  }],
};

const SIX_WRITES: Script = Array.from({ length: 6 }, () => ["write n1", answered]).flat();

const SNAPSHOT: Scenario = {
  title: "A snapshot",
  intro:
    "A log cannot grow for ever. Nodes save their state as a snapshot and delete the entries before it. Here they do so every few entries.",
  setup: { ...led(3), snapshotLogBytesMin: 100 },
  steps: [{
    text:
      "n3 is down while clients write. n1 and n2 save snapshots and delete old entries, among them some that n3 never got.",
    rule: "S-10",
    script: ["kill n3", ...SIX_WRITES, node("n1", ({ baseIndex }) => baseIndex > 3)],
  }, {
    question: {
      text: "n3 returns and needs entry 4, which the leader has deleted. What does it get?",
      choices: ["Entry 4 from n2", "The leader's state", "Nothing"],
      answer: "The leader's state",
    },
    text: "n1 sends its snapshot. n3 checks it and installs it in the place of its log.",
    rule: "S-1",
    script: ["restart n3", node("n3", ({ baseIndex }) => baseIndex > 3)],
  }, {
    text: "Replication continues with the first entry after the snapshot.",
    rule: "S-5",
    script: ["write n1", answered, converged],
  }],
};

const MEMBERS: Scenario = {
  title: "A change of members",
  intro:
    "The list of members is an entry of the log, and nodes get it at different times. Yet the old and the new members must never elect a leader each.",
  setup: led(3),
  steps: [{
    text:
      "n4 joins as a learner. It receives the log and has no vote, so its empty disk delays no write.",
    rule: "M-5",
    script: ["add n1", is("n4", "learner")],
  }, {
    question: {
      text: "n4 is about to become a voter. Whose majority commits that change?",
      choices: ["The old three's", "The new four's", "Both"],
      answer: "Both",
    },
    text:
      "The joint entry needs a majority of the old voters and one of the new. Once it is committed, a second entry leaves the new voters in charge.",
    rule: "M-3",
    script: [node("n1", ({ votersOutgoing }) => votersOutgoing.length === 3), converged],
  }, {
    text:
      "Even the leader can be removed. It commits its own removal, then asks the most up-to-date voter to take over.",
    rule: "M-8",
    script: ["remove n1 n1", is("n1", "outside"), converged],
  }],
};

const STALE_READ: Scenario = {
  title: "A stale read",
  intro:
    "A read changes nothing, so why not answer it at once? Because a leader cannot tell by itself that it has been replaced.",
  setup: led(3),
  steps: [{
    text:
      "n1 is cut off, and its clock is slow. The others elect a leader and commit x=2. n1 still believes that it leads.",
    rule: "E-12",
    script: [
      "isolate n1",
      "clock n1 0.25",
      node("n2", ({ commitIndex }) => commitIndex === 4),
      "write n2",
      told("write", 2),
      is("n1", "leader"),
    ],
  }, {
    text:
      "A client that asks for a stale read gets the node's own copy at once: x=1, although x=2 was acknowledged.",
    rule: "Q-1",
    script: ["stale-read n1", told("stale-read", 1), quiet],
  }, {
    question: {
      text: "Another client sends n1 an ordinary, linearizable read. What does n1 do?",
      choices: ["It returns x=1", "It returns x=2", "It waits"],
      answer: "It waits",
    },
    text:
      "n1 first asks a majority to confirm that it still leads. Its heartbeats reach nobody, so the read waits.",
    rule: "Q-1",
    script: [
      "read n1",
      ({ flights }) => flights.every(({ from }) => from !== "n1"),
      told("read", 0, { outcome: "waiting" }),
    ],
  }, {
    text:
      "The network heals. n1 steps down, asks the new leader for its commit index, catches up to it and returns x=2.",
    rule: "E-7",
    script: ["heal", "clock n1 1", told("read", 2)],
  }],
};

/** The lessons in their order, by their names in links. */
export const LESSONS: ReadonlyMap<string, Scenario> = new Map([
  ["copies", COPIES],
  ["election", ELECTION],
  ["write", WRITE],
  ["split-brain", SPLIT_BRAIN],
  ["figure-8", FIGURE_8],
  ["snapshot", SNAPSHOT],
  ["members", MEMBERS],
  ["stale-read", STALE_READ],
]);
