// `raftkv member`: lists and changes the members.

import { type Command, defineCommand } from "../command.ts";
import type { Flag } from "../flag.ts";
import { add, list, move, promote, remove, replace } from "./member/subcommands.ts";

const WAIT_FLAG = {
  name: "wait",
  summary: "wait until the member is a voter, or until --timeout",
} as const satisfies Flag;
const EXPECTED_INDEX_FLAG = {
  name: "expected-index",
  value: "N",
  summary: "fail if the members have changed since member list showed this index",
} as const satisfies Flag;

/** Lists, adds, removes, promotes, replaces and moves members. */
export const memberCommand: Command = {
  name: "member",
  summary: "List and change the members of the cluster",
  details: [
    "A change is refused if too few of the remaining voters respond.",
  ],
  subcommands: [
    defineCommand({
      name: "list",
      summary: "List the members",
      examples: [{ line: "raftkv member list", meaning: "Show the members and their roles" }],
      job: "print",
      run: list,
    }),
    defineCommand({
      name: "add",
      summary: "Add a node",
      usage: "URL",
      arity: [1, 1],
      flags: [
        { name: "learner", summary: "keep the new member a learner, without a vote" },
        WAIT_FLAG,
        EXPECTED_INDEX_FLAG,
      ],
      details: [
        "Start the new node at URL with raftkv serve --join, which also adds it if it is not a " +
        "member yet. It starts as a learner and becomes a voter when it has caught up.",
      ],
      examples: [{
        line: "raftkv member add https://10.0.0.4:8001 --wait",
        meaning: "Add a fourth node and wait until it votes",
      }],
      run: add,
    }),
    defineCommand({
      name: "remove",
      summary: "Remove a member",
      usage: "ID",
      arity: [1, 1],
      flags: [EXPECTED_INDEX_FLAG],
      details: [
        "Any member can be removed, including the leader. Its node exits with code 8.",
      ],
      examples: [{ line: "raftkv member remove n3", meaning: "Remove a member" }],
      run: remove,
    }),
    defineCommand({
      name: "promote",
      summary: "Make a learner a voter",
      usage: "ID",
      arity: [1, 1],
      flags: [WAIT_FLAG, EXPECTED_INDEX_FLAG],
      run: promote,
    }),
    defineCommand({
      name: "replace",
      summary: "Replace a member with a new node",
      usage: "ID URL",
      arity: [2, 2],
      flags: [WAIT_FLAG, EXPECTED_INDEX_FLAG],
      details: [
        "Start the new node at URL with raftkv serve --join. When it has caught up, it becomes a " +
        "voter and the old member is removed. URL may be that of the old member if its machine " +
        "lost the disk. A learner is removed at once, and the new node stays a learner.",
      ],
      examples: [{
        line: "raftkv member replace n2 https://10.0.0.5:8001",
        meaning: "Replace n2 with a new node",
      }],
      run: replace,
    }),
    defineCommand({
      name: "move",
      summary: "Change the URL of a member",
      usage: "ID URL",
      arity: [2, 2],
      flags: [EXPECTED_INDEX_FLAG],
      run: move,
    }),
  ],
};
