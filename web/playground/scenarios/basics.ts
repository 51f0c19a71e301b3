// The first lesson. It assumes no knowledge of Raft, and each step adds one idea. A test reads each
// sentence that names a node or a value, and compares it with the picture.

import type { Lesson, Script } from "../run/scenario.ts";
import {
  clusterWithLeaderAndOneWrite,
  untilClusterIdle,
  untilLastRequestEnded,
  untilNodeHasRole,
  untilNodeMatches,
  untilRequestHasOutcome,
  untilRunningMembersApplied,
  untilWriteOnDisk,
} from "./conditions.ts";

const WAIT_UNTIL_SETTLED: Script = [untilRunningMembersApplied, untilClusterIdle];

/** Asks n1 to add a node, and waits until that node votes. */
function addVoterScript(id: string): Script {
  return [
    "add n1",
    untilNodeMatches(
      id,
      ({ voters, votersOutgoing }) => voters.includes(id) && votersOutgoing.length === 0,
    ),
    ...WAIT_UNTIL_SETTLED,
  ];
}

/** The first lesson, which leads from a single node to an election among three. */
export const BASICS_LESSON: Lesson = {
  title: "Why three machines?",
  summary: "Start here. One machine, then two, then three.",
  intro:
    "The circle is a node: a machine that stores one value, x. The box is the client: a program that uses x. At the start, the node n1 has x=1.",
  setup: clusterWithLeaderAndOneWrite(1),
  shows: ["client"],
  steps: [{
    text:
      "The client asks the node to set a new value. It waits until the node has saved it, and says that it is done.",
    result: "n1 has x=2, and the client gets its answer.",
    script: ["write n1", untilRequestHasOutcome("write", 2)],
  }, {
    text: "Any machine can fail. While it is down, a client that wants to get x has no answer.",
    result: "n1 is down, with the only copy of x. The client gets no answer.",
    script: ["kill n1", "read n1", untilLastRequestEnded],
  }, {
    text:
      "So we start the node again, and add a second machine. Messages travel between the two as arrows, and carry a copy of x.",
    result: "n1 and n2 have x=2.",
    script: ["restart n1", untilRunningMembersApplied, ...addVoterScript("n2")],
  }, {
    text: "The copies must agree. So a new value counts only once both nodes have saved it.",
    result: "n1 and n2 have x=3, and only then the client gets its answer.",
    script: ["write n1", untilRequestHasOutcome("write", 3), ...WAIT_UNTIL_SETTLED],
  }, {
    question: {
      text: "Suppose that n2 fails, and the client asks to set x=4. Does it get an answer?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text:
      "One of the two may not go on alone, since the other might do the same. It shows a question mark until it knows that a value counts.",
    result: "n2 is down, so only n1 has x=4, with a question mark. The client waits.",
    shows: ["pending"],
    script: ["kill n2", "write n1", untilWriteOnDisk("n1", 4)],
  }, {
    text:
      "With two nodes, one failure still stops everything. So we start the second again, and add a third.",
    result: "n1, n2 and n3 have x=4, and at last the client gets its answer.",
    script: [
      "restart n2",
      untilRequestHasOutcome("write", 4),
      untilRunningMembersApplied,
      ...addVoterScript("n3"),
    ],
  }, {
    question: {
      text: "Suppose that n3 fails, and the client asks to set x=5. How many nodes must save it?",
      choices: ["One", "Two", "All three"],
      answer: "Two",
    },
    text:
      "More than half of the nodes are enough: a majority. There cannot be two separate majorities that disagree.",
    result: "n3 is down, yet n1 and n2 have x=5, and the client gets its answer.",
    script: ["kill n3", "write n1", untilRequestHasOutcome("write", 5), ...WAIT_UNTIL_SETTLED],
  }, {
    text:
      "One node, the leader, wears a crown. It puts all changes in order and sends them to the others, its followers. A follower that returns gets what it has missed.",
    result: "n1 is the leader. n3 is back, and n3 has x=5 too.",
    shows: ["roles"],
    script: ["restart n3", ...WAIT_UNTIL_SETTLED],
  }, {
    question: {
      text: "Suppose that the leader fails. Is x=5 lost?",
      choices: ["Yes", "No"],
      answer: "No",
    },
    text: "A value that counts is on a majority, so one failure cannot lose it.",
    result: "n1 is down, and there is no leader. But n2 and n3 have x=5.",
    script: ["kill n1"],
  }, {
    text:
      "The followers notice, and hold an election. One of them votes for itself, and asks the others for their votes.",
    result: "n2 asks for votes.",
    shows: ["votes"],
    script: [({ flights }) => flights.some(({ message }) => message.type === "vote_request")],
  }, {
    text:
      "A node needs the votes of a majority to win. Its own vote and one more are two of three.",
    result: "n2 is the leader.",
    script: [untilNodeHasRole("n2", "leader"), ...WAIT_UNTIL_SETTLED],
  }, {
    text:
      "The client turns to the new leader, and all goes on. Copies, a majority, a leader and elections: together they are the method called Raft.",
    result: "n2 and n3 have x=6, and the client gets its answer.",
    script: ["write n2", untilRequestHasOutcome("write", 6), ...WAIT_UNTIL_SETTLED],
  }],
};
