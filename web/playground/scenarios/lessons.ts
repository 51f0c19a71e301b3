// The lessons after the first. The conditions of each script assert what its text claims.

import type { HideablePagePart } from "../parts.ts";
import { leaderOf, nodeIdsWithEntryOnDisk } from "../record/frame.ts";
import type { Lesson, Script } from "../run/scenario.ts";
import { BASICS_LESSON } from "./basics.ts";
import {
  clusterWithLeaderAndOneWrite,
  newCluster,
  untilClusterIdle,
  untilLastRequestEnded,
  untilLeaderLogCommitted,
  untilNodeHasRole,
  untilNodeMatches,
  untilOnlyHeartbeatsInFlight,
  untilRequestHasOutcome,
  untilRunningMembersApplied,
  untilWriteOnDisk,
} from "./conditions.ts";

/** The parts of the diagram that the first lesson explains, apart from the client. */
const BASIC_DIAGRAM_PARTS: readonly HideablePagePart[] = ["pending", "roles", "votes"];

/** The parts of the diagram that are visible after the lesson on elections. */
const DIAGRAM_PARTS: readonly HideablePagePart[] = [
  ...BASIC_DIAGRAM_PARTS,
  "terms",
  "entries",
  "heartbeats",
];

const DIAGRAM_AND_LOG_PARTS: readonly HideablePagePart[] = [...DIAGRAM_PARTS, "log", "stages"];

const LOG_LESSON: Lesson = {
  title: "The log",
  summary: "How a node that was down gets what it has missed.",
  intro:
    "A node that was down must find out what it has missed. See how, with three nodes again: n1 is the leader, and n1, n2 and n3 have x=1.",
  setup: clusterWithLeaderAndOneWrite(3),
  shows: [...BASIC_DIAGRAM_PARTS, "client"],
  steps: [{
    text:
      "Each node keeps a list of all changes, in the order of the leader: its log. Each new value adds one entry to it.",
    result: "n1, n2 and n3 have x=2 at the end of their logs, and the client gets its answer.",
    rule: "C-1",
    shows: ["log"],
    script: ["write n1", untilRequestHasOutcome("write", 2), untilRunningMembersApplied],
  }, {
    question: {
      text: "Suppose that the leader fails. Does the next leader begin with an empty log?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text:
      "A new leader goes on with its own log. No node votes for a log that is behind its own, so the winner has every entry that counts.",
    result: "n1 is down, and n2 is the leader.",
    rule: "E-2",
    script: ["kill n1", (frame) => leaderOf(frame) !== undefined, untilRunningMembersApplied],
  }, {
    question: {
      text: "Suppose that n3 fails too, and the client asks to set x=3. Does it get an answer?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text:
      "An entry in one log of three does not count yet, so it keeps its question mark. A leader that reaches no majority gives up, and keeps its log.",
    result: "n1 and n3 are down, and there is no leader. So only n2 has x=3, and the client waits.",
    rule: "C-1",
    script: [
      "kill n3",
      "write n2",
      untilNodeHasRole("n2", "follower"),
      untilRequestHasOutcome("write", 3, { outcome: "waiting" }),
    ],
  }, {
    text:
      "The two nodes start again, and there is another election. The leader sends each follower the entries that its log lacks.",
    result: "n2 is the leader. n1, n2 and n3 have x=3, and the client gets its answer.",
    rule: "R-2",
    script: [
      "restart n1",
      untilRequestHasOutcome("write", 3),
      "restart n3",
      untilRunningMembersApplied,
    ],
  }],
};

const ELECTION_LESSON: Lesson = {
  title: "An election",
  summary: "Timers, votes and terms.",
  intro:
    "A new cluster of three nodes has no leader. Elections are numbered, and the time from one to the next is a term. The ring around each node is its election timer, set to a random length.",
  setup: newCluster(3),
  shows: [...BASIC_DIAGRAM_PARTS, "terms"],
  steps: [{
    text:
      "The timer of n1 runs out first, so n1 becomes a candidate: it starts term 1 and votes for itself. Just before that, it checks that the others would vote for it. This trial, the pre-vote, keeps a node that cannot win from starting a term.",
    rule: "E-3",
    script: ["timeout n1", untilNodeHasRole("n1", "candidate")],
  }, {
    question: {
      text:
        "A pre-vote is not yet a vote. Suppose that n3 fails before it votes. Can n1 still win?",
      choices: ["Yes", "No"],
      answer: "Yes",
    },
    text:
      "Its own vote and that of n2 are two of three. Each node votes once in a term and writes the vote to disk first, so no rival can have a majority too.",
    rule: "E-1",
    script: ["kill n3", untilNodeHasRole("n1", "leader")],
  }, {
    text:
      "n1 appends two entries to the log: an empty one that opens its term, no-op, and the list of members, conf. Each has a number, its index, and its term: t1. n3 returns and gets both.",
    rule: "R-1",
    shows: ["log", "entries"],
    script: ["restart n3", untilRunningMembersApplied],
  }, {
    text:
      "The small arrows are heartbeats, which n1 sends all the time. Each refills a timer, so no follower starts an election while it hears the leader.",
    rule: "E-8",
    shows: ["heartbeats"],
    script: [
      untilOnlyHeartbeatsInFlight("response"),
      untilOnlyHeartbeatsInFlight("request"),
      untilOnlyHeartbeatsInFlight("response"),
      untilOnlyHeartbeatsInFlight("request"),
    ],
  }],
};

const WRITE_LESSON: Lesson = {
  title: "A write",
  summary: "An entry in memory, on disk, committed and applied.",
  intro:
    "An entry is first in memory, then on disk. It is committed once it counts, and applied once a node has changed x by it. The legend shows these four stages. Follow one write through them.",
  setup: clusterWithLeaderAndOneWrite(3),
  shows: [...DIAGRAM_AND_LOG_PARTS, "client"],
  steps: [{
    text:
      "The disks of both followers hang. n1 appends x=2 to its log, writes it to its own disk and sends it out. The dashed entries are only in memory.",
    rule: "R-2",
    script: [
      "disk n2 hung",
      "disk n3 hung",
      "write n1",
      untilNodeMatches("n3", ({ lastIndex }) => lastIndex === 4),
    ],
  }, {
    question: {
      text:
        "All three logs have x=2, and one disk has it. When is the client told that it is safe?",
      choices: ["Now", "With two disks", "With three disks"],
      answer: "With two disks",
    },
    text:
      "The disk of n2 recovers, and only then does n2 acknowledge. Two of three disks are a majority: n1 commits the entry, applies it and answers.",
    rule: "C-1",
    script: [
      untilRequestHasOutcome("write", 2, { outcome: "waiting" }),
      "disk n2 ok",
      untilRequestHasOutcome("write", 2),
    ],
  }, {
    text:
      "The leader's next message tells the followers the last committed entry, the commit index. They apply the entry too, and drop the question mark. The slowest disk never delayed the client.",
    rule: "C-3",
    script: ["disk n3 ok", untilRunningMembersApplied],
  }],
};

const SPLIT_BRAIN_LESSON: Lesson = {
  title: "A harmless split brain",
  summary: "Two leaders, of which only one can commit.",
  intro:
    "Two nodes can believe at the same time that they lead. See why only one of them can commit.",
  setup: clusterWithLeaderAndOneWrite(5),
  shows: DIAGRAM_AND_LOG_PARTS,
  steps: [{
    text:
      "A partition leaves n1 with n2 alone, and a slow clock keeps n1 from noticing. It accepts x=2, which reaches two disks of five. The list below the logs shows what each client is told.",
    rule: "C-1",
    shows: ["requests"],
    script: ["partition n1,n2 n3,n4,n5", "clock n1 0.25", "write n1", untilWriteOnDisk("n2", 2)],
  }, {
    text:
      "The other three hear no leader and elect one for term 2. Now there are two leaders, in different terms.",
    rule: "E-9",
    script: [
      untilNodeMatches("n4", ({ commitIndex }) => commitIndex === 4),
      untilNodeHasRole("n1", "leader"),
    ],
  }, {
    question: {
      text:
        "x=2 waits at n1. Another client sends x=3 to n4. Which write is acknowledged while the network is split?",
      choices: ["x=2", "x=3", "Both"],
      answer: "x=3",
    },
    text:
      "Only one side can have a majority, so n4 commits x=3. n1 cannot commit x=2. That write has neither succeeded nor failed: its client still waits.",
    rule: "C-1",
    script: [
      "write n4",
      untilRequestHasOutcome("write", 3),
      untilRequestHasOutcome("write", 2, { outcome: "waiting" }),
    ],
  }, {
    text:
      "The network heals. n1 sees the later term and steps down. The new leader's entries replace x=2 in its log. That breaks no promise, because x=2 was never acknowledged.",
    rule: "R-3",
    script: [
      "heal",
      "clock n1 1",
      (frame) => !nodeIdsWithEntryOnDisk(frame, "x=2").includes("n1"),
      untilRequestHasOutcome("write", 2, { outcome: "waiting" }),
    ],
  }, {
    text:
      "The client of x=2 still waits, so n1 forwards its write to n4. n4 appends it as a new entry, after x=3, and commits it with a majority. Only now is x=2 acknowledged.",
    result:
      "x ends as 2, but x=3 was not lost: it is in every log, and a later write overwrote it. The two requests overlapped in time, so either order is correct.",
    rule: "C-1",
    script: [untilRequestHasOutcome("write", 2), untilRunningMembersApplied],
  }],
};

/** Parts (a) to (d) of figure 8 of the Raft paper. */
export const FIGURE_8: Lesson = {
  title: "Figure 8",
  summary: "An entry on a majority of disks that is still replaced.",
  intro:
    "The subtlest case of the Raft paper: an entry is on a majority of disks, and is still not safe. Leaders send one entry at a time here.",
  setup: { ...clusterWithLeaderAndOneWrite(5), isOneByOne: true },
  shows: [...DIAGRAM_AND_LOG_PARTS, "requests"],
  steps: [{
    text: "(a) n1 leads term 1. Its entry 4, x=2, reaches only n2.",
    rule: "C-1",
    script: ["partition n1,n2 n3,n5 n4,n5", "write n1", untilWriteOnDisk("n2", 2)],
  }, {
    text:
      "(b) n5 wins term 2 with n3 and n4. It writes an entry 4 of its own, and is cut off before that reaches anyone. The timeline shows who led when, and its buttons replay each event.",
    rule: "R-1",
    shows: ["time"],
    script: [
      untilNodeHasRole("n5", "leader"),
      "partition n1,n2 n1,n3",
      untilNodeMatches("n5", ({ durableIndex }) => durableIndex === 4),
    ],
  }, {
    text:
      "(c) n1 wins term 3 and copies its old entry 4 to n3. Now x=2 is on three disks of five, and n1 knows it.",
    rule: "R-2",
    script: [
      untilNodeMatches(
        "n1",
        ({ progress }) => progress.some(({ id, matchIndex }) => id === "n3" && matchIndex === 4),
      ),
      untilNodeMatches("n1", ({ term }) => term === 3),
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

      (frame) => !nodeIdsWithEntryOnDisk(frame, "x=2").includes("n3"),
    ],
  }, {
    text:
      "That is why n1 did not commit x=2: a leader counts copies only for entries of its own term. The client was promised nothing. Its write is acknowledged only as a new entry of the new leader.",
    rule: "C-2",
    script: [
      untilLeaderLogCommitted,
      "heal",
      untilRequestHasOutcome("write", 2),
      untilRunningMembersApplied,
    ],
  }],
};

const SIX_WRITES: Script = Array.from({ length: 6 }, () => ["write n1", untilLastRequestEnded])
  .flat();

const SNAPSHOT_LESSON: Lesson = {
  title: "A snapshot",
  summary: "A follower that needs deleted entries.",
  intro:
    "A log cannot grow for ever. Nodes save their state as a snapshot and delete the entries before it. Here they do so every few entries.",
  setup: { ...clusterWithLeaderAndOneWrite(3), snapshotLogBytesMin: 100 },
  shows: DIAGRAM_AND_LOG_PARTS,
  steps: [{
    text:
      "n3 is down while clients write. n1 and n2 save snapshots and delete old entries, marked snap. Among them are some that n3 never got.",
    rule: "S-10",
    script: ["kill n3", ...SIX_WRITES, untilNodeMatches("n1", ({ baseIndex }) => baseIndex > 3)],
  }, {
    question: {
      text: "n3 returns and needs entry 4, which the leader has deleted. What does it get?",
      choices: ["Entry 4 from n2", "The leader's state", "Nothing"],
      answer: "The leader's state",
    },
    text: "n1 sends its snapshot. n3 checks it and installs it in the place of its log.",
    rule: "S-1",
    script: ["restart n3", untilNodeMatches("n3", ({ baseIndex }) => baseIndex > 3)],
  }, {
    text: "Replication continues with the first entry after the snapshot.",
    rule: "S-5",
    script: ["write n1", untilLastRequestEnded, untilRunningMembersApplied],
  }],
};

const MEMBERSHIP_LESSON: Lesson = {
  title: "A change of members",
  summary: "A node joins, and the leader leaves.",
  intro:
    "The list of members is an entry of the log, and nodes get it at different times. Yet the old and the new members must never elect a leader each.",
  setup: clusterWithLeaderAndOneWrite(3),
  shows: DIAGRAM_AND_LOG_PARTS,
  steps: [{
    text:
      "A conf entry adds n4 as a learner. It receives the log and has no vote, so its empty disk delays no write.",
    rule: "M-5",
    script: ["add n1", untilNodeHasRole("n4", "learner")],
  }, {
    question: {
      text: "n4 is about to become a voter. Whose majority commits that change?",
      choices: ["The old three's", "The new four's", "Both"],
      answer: "Both",
    },
    text:
      "One more conf records that n1 has reached n4. The joint entry after it needs a majority of the old voters and a majority of the new. Once it is committed, the last conf leaves the new voters in charge.",
    rule: "M-3",
    script: [
      untilNodeMatches("n1", ({ votersOutgoing }) => votersOutgoing.length === 3),
      untilRunningMembersApplied,
    ],
  }, {
    text:
      "Even the leader can be removed. It commits its own removal, then asks the most up-to-date voter to take over, which opens its term with a no-op.",
    rule: "M-8",
    script: ["remove n1 n1", untilNodeHasRole("n1", "outside"), untilRunningMembersApplied],
  }],
};

const STALE_READ_LESSON: Lesson = {
  title: "A stale read",
  summary: "Why even a read needs a majority.",
  intro:
    "A read changes nothing, so why not answer it at once? Because a leader cannot tell by itself that it has been replaced.",
  setup: clusterWithLeaderAndOneWrite(3),
  shows: [...DIAGRAM_PARTS, "client"],
  steps: [{
    text:
      "n1 is cut off, and its clock is slow. The others elect a leader and commit x=2. n1 still believes that it leads.",
    rule: "E-12",
    script: [
      "isolate n1",
      "clock n1 0.25",
      untilNodeMatches("n2", ({ commitIndex }) => commitIndex === 4),
      "write n2",
      untilRequestHasOutcome("write", 2),
      untilNodeHasRole("n1", "leader"),
    ],
  }, {
    text:
      "A client that asks for a stale read gets the node's own copy at once: x=1, although x=2 was acknowledged.",
    rule: "Q-1",
    script: ["stale-read n1", untilRequestHasOutcome("stale-read", 1), untilClusterIdle],
  }, {
    question: {
      text: "Now the client sends n1 an ordinary, linearizable read. What does n1 do?",
      choices: ["It returns x=1", "It returns x=2", "It waits"],
      answer: "It waits",
    },
    text:
      "n1 first asks a majority to confirm that it still leads. Its heartbeats reach nobody, so the read waits.",
    rule: "Q-1",
    script: [
      "read n1",
      ({ flights }) => flights.every(({ from }) => from !== "n1"),
      untilRequestHasOutcome("read", 0, { outcome: "waiting" }),
    ],
  }, {
    text:
      "The network heals. n1 steps down, asks the new leader for its commit index, catches up to it and returns x=2.",
    rule: "E-7",
    script: ["heal", "clock n1 1", untilRequestHasOutcome("read", 2)],
  }],
};

/** The name of the lesson that assumes no knowledge. */
export const FIRST_LESSON_NAME = "basics";

/** The lessons in teaching order, keyed by the name that `#lesson=` takes in a URL. */
export const LESSONS: ReadonlyMap<string, Lesson> = new Map([
  [FIRST_LESSON_NAME, BASICS_LESSON],
  ["log", LOG_LESSON],
  ["election", ELECTION_LESSON],
  ["write", WRITE_LESSON],
  ["split-brain", SPLIT_BRAIN_LESSON],
  ["figure-8", FIGURE_8],
  ["snapshot", SNAPSHOT_LESSON],
  ["members", MEMBERSHIP_LESSON],
  ["stale-read", STALE_READ_LESSON],
]);
