// `raftkv queue`: shows the queues of Deno KV, and retries or discards failed messages.

import { type Command, defineCommand } from "../command.ts";

/** Loaded on demand, because these modules would slow down the help, which loads all commands. */
const loadListAndShowModule = () => import("./queue/views.ts");
const loadRetryAndDiscardModule = () => import("./queue/changes.ts");

const ALL_FLAG = { name: "all", summary: "select all failed messages, instead of giving ids" };

/** Shows queues, and retries or discards failed messages. */
export const queueCommand: Command = {
  name: "queue",
  summary: "Show queues; retry or discard failed messages",
  details: [
    "QUEUE is DATABASE for the default queue of a database of Deno KV, DATABASE/NAME for a named " +
    "queue, and DATABASE/cron:NAME for the runs of a schedule. A command affects only that queue. " +
    "A message whose last attempt has failed is kept for seven days.",
  ],
  subcommands: [
    defineCommand({
      name: "list",
      summary: "List the queues with their backlogs and failures",
      examples: [{ line: "raftkv queue list", meaning: "Find queues that are stuck or failing" }],
      job: "print",
      run: async (invocation) => await (await loadListAndShowModule()).list(invocation),
    }),
    defineCommand({
      name: "show",
      summary: "Show the oldest waiting message, and the failed ones with their errors",
      usage: "QUEUE",
      arity: [1, 1],
      flags: [{
        name: "limit",
        value: "N",
        summary: "show at most N failed messages (default 20)",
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
      run: async (invocation) => await (await loadRetryAndDiscardModule()).retry(invocation),
    }),
    defineCommand({
      name: "discard",
      summary: "Delete failed messages",
      usage: "QUEUE [ID…]",
      arity: [1, Infinity],
      flags: [ALL_FLAG, { name: "yes", summary: "do not ask for confirmation" }],
      details: [
        "Asks for confirmation first. --all skips messages that fail after the command has " +
        "counted them. Exits with code 4, and changes nothing, if an id is unknown.",
      ],
      examples: [{
        line: "raftkv queue discard default mjn3k2xq-4f-1a2",
        meaning: "Delete the failed message with an id from raftkv queue show",
      }],
      run: async (invocation) => await (await loadRetryAndDiscardModule()).discard(invocation),
    }),
  ],
};
