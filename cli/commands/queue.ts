// `raftkv queue`: shows and steers the queues and schedules of Deno KV.

import { type Command, defineCommand } from "../command.ts";

/** Loaded on demand, because these modules would slow down the help, which loads all commands. */
const loadListAndShowModule = () => import("./queue/views.ts");
const loadChangesModule = () => import("./queue/changes.ts");
const loadControlsModule = () => import("./queue/controls.ts");

const ALL_FLAG = { name: "all", summary: "select all such messages, instead of giving ids" };
const YES_FLAG = { name: "yes", summary: "do not ask for confirmation" };

/** Shows and steers queues and schedules. */
export const queueCommand: Command = {
  name: "queue",
  summary: "Show and steer queues and schedules",
  details: [
    "QUEUE is DATABASE for the default queue of a database of Deno KV, DATABASE/NAME for a named " +
    "queue, and DATABASE/cron:NAME for the runs of a schedule. A command affects only that queue. " +
    "A message whose last attempt has failed is kept for seven days.",
  ],
  subcommands: [
    defineCommand({
      name: "list",
      summary: "List the queues and schedules with their backlogs and failures",
      examples: [{ line: "raftkv queue list", meaning: "Find queues that are stuck or failing" }],
      job: "print",
      run: async (invocation) => await (await loadListAndShowModule()).list(invocation),
    }),
    defineCommand({
      name: "show",
      summary: "Show the oldest ready message, and the delayed and failed ones with their errors",
      usage: "QUEUE",
      arity: [1, 1],
      flags: [{
        name: "limit",
        value: "N",
        summary: "show at most N delayed and N failed messages (default 20)",
      }],
      examples: [{ line: "raftkv queue show default", meaning: "See why messages have failed" }],
      job: "print",
      run: async (invocation, path) => await (await loadListAndShowModule()).show(invocation, path),
    }),
    defineCommand({
      name: "retry",
      summary: "Put failed messages back into their queue",
      usage: "QUEUE [ID…]",
      arity: [1, Infinity],
      flags: [ALL_FLAG],
      details: [
        "Each message gets all its attempts again. --all skips messages that fail after the " +
        "command has started. Exits with code 4, and changes nothing, if an id is unknown.",
      ],
      examples: [{
        line: "raftkv queue retry default --all",
        meaning: "Retry all failed messages",
      }],
      run: async (invocation) => await (await loadChangesModule()).retry(invocation),
    }),
    defineCommand({
      name: "run",
      summary: "Run delayed messages or a schedule now",
      usage: "QUEUE [ID…]",
      arity: [1, Infinity],
      flags: [ALL_FLAG],
      details: [
        "A message with a messageId has the id id:MESSAGEID. For a schedule, give neither ids nor " +
        "--all: it runs once more as soon as no earlier run is left.",
      ],
      examples: [{ line: "raftkv queue run default --all", meaning: "End all waits for a retry" }],
      run: async (invocation) => await (await loadChangesModule()).run(invocation),
    }),
    defineCommand({
      name: "discard",
      summary: "Delete failed or delayed messages",
      usage: "QUEUE [ID…]",
      arity: [1, Infinity],
      flags: [
        ALL_FLAG,
        { name: "delayed", summary: "delete delayed messages instead of failed ones" },
        YES_FLAG,
      ],
      details: [
        "Asks for confirmation first. --all skips messages that fail after the command has " +
        "counted them. Exits with code 4, and changes nothing, if an id is unknown.",
      ],
      examples: [{
        line: "raftkv queue discard default mjn3k2xq-4f-1a2",
        meaning: "Delete the failed message with an id from raftkv queue show",
      }],
      run: async (invocation) => await (await loadChangesModule()).discard(invocation),
    }),
    defineCommand({
      name: "pause",
      summary: "Stop the listeners of a queue or schedule from taking messages",
      usage: "QUEUE",
      arity: [1, 1],
      examples: [{
        line: "raftkv queue pause default",
        meaning: "Let only the running jobs finish",
      }],
      run: async (invocation, path) =>
        await (await loadControlsModule()).pause(invocation, path, { isPaused: true }),
    }),
    defineCommand({
      name: "resume",
      summary: "End the pause of a queue or schedule",
      usage: "QUEUE",
      arity: [1, 1],
      examples: [{ line: "raftkv queue resume default", meaning: "Let the listeners continue" }],
      run: async (invocation, path) =>
        await (await loadControlsModule()).pause(invocation, path, { isPaused: false }),
    }),
    defineCommand({
      name: "retire",
      summary: "Delete a schedule that no program runs any more",
      usage: "DATABASE/cron:NAME",
      arity: [1, 1],
      flags: [YES_FLAG],
      details: ["A program that still runs the schedule creates it again within a minute."],
      examples: [{
        line: "raftkv queue retire default/cron:report",
        meaning: "Delete the schedule with its runs, and end the warnings about it",
      }],
      run: async (invocation, path) => await (await loadControlsModule()).retire(invocation, path),
    }),
  ],
};
