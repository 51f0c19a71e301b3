/**
 * `raftkv member`: lists and changes the members.
 *
 * @module
 */

import type { Command } from "../command.ts";
import { runSubcommand } from "../subcommands.ts";

/** Lists, adds, removes, promotes, replaces and moves members. */
export const memberCommand: Command = {
  name: "member",
  summary: "List and change the members of the cluster",
  usage: "list|add|remove|promote|replace|move [ID] [URL]",
  arity: [1, 3],
  flags: () => [
    {
      name: "learner",
      verbs: ["add"],
      summary: "keep the new member a learner, without a vote",
    },
    {
      name: "wait",
      verbs: ["add", "replace", "promote"],
      summary: "wait until the member is a voter, or until --timeout",
    },
    {
      name: "expected-index",
      value: "N",
      verbs: ["add", "remove", "promote", "replace", "move"],
      summary: "fail if the members have changed since list showed this index",
    },
  ],
  details: [
    "add URL adds a node, remove ID removes a member, promote ID makes a learner a voter, " +
    "replace ID URL puts a new node in the place of a member, and move ID URL changes the URL " +
    "of a member.",
    "Start a new node at its URL with raftkv serve --join, which also adds it if it is no " +
    "member yet. It starts as a learner and becomes a voter when it has caught up. With " +
    "replace, the old member is removed at that moment. URL may be that of the old member if " +
    "its machine lost the disk.",
    "remove works for every member, including the leader; the node then exits with code 8. A " +
    "change is refused if too few of the remaining voters respond.",
  ],
  examples: [
    { line: "raftkv member list", meaning: "Show the members and their roles" },
    {
      line: "raftkv member add http://10.0.0.4:8001 --wait",
      meaning: "Add a fourth node and wait until it votes",
    },
    {
      line: "raftkv member replace n2 http://10.0.0.5:8001",
      meaning: "Replace n2 with a new node",
    },
    { line: "raftkv member remove n3", meaning: "Remove a member" },
  ],
  run: async (invocation) =>
    await runSubcommand(invocation, {
      command: "member",
      verbs: { ...await import("./member/subcommands.ts") },
    }),
};
