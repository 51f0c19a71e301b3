// Generates the manual's reference from the tables of operations, errors, commands and settings, the
// client's comments, and the metrics that nodes serve.
// The page is committed, so that a search of the repository finds
// an error or a flag. Each item has one line, so that a change of a table is a small diff.

import { connect } from "@raftkv/client";
import {
  descriptionOf,
  type FailureCode,
  FAILURES,
  isSocketOperation,
  OPERATION_NAMES,
  type OperationName,
  specOf,
} from "@raftkv/core/api";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { flagsOf, usageOf, walkCommands } from "../../cli/command.ts";
import type { Flag } from "../../cli/flag.ts";
import { loadCommands } from "../../cli/commands.ts";
import { COMMON_FLAGS } from "../../cli/parse/common_flags.ts";
import { clientMethodLists } from "./client_methods.ts";
import { ADVICE, CLIENT_ERRORS } from "./error_advice.ts";

/** The path of the page in the repository. */
export const REFERENCE_PATH = "docs/reference.md";

/** A paragraph, or the lines of a list. */
type Part = string | readonly string[];

/** Returns the page. */
export async function referenceMarkdown(): Promise<string> {
  const parts = [
    "<!-- deno-fmt-ignore-file -->",
    "# Reference",
    "This page lists all [routes](#routes), [error codes](#error-codes), " +
    "[methods of the client](#methods-of-the-client), [commands](#commands), " +
    "[settings](#settings) and [metrics](#metrics). `deno task build reference` generates it " +
    "from the source, so do not edit it.",
    ...routes(),
    ...errorCodes(),
    ...clientMethods(),
    ...await commands(),
    ...settings(),
    ...await metrics(),
  ];
  return `${parts.map((part) => [part].flat().join("\n")).join("\n\n")}\n`;
}

function routes(): readonly Part[] {
  const subjects = Map.groupBy(OPERATION_NAMES, (name) => descriptionOf(name).subject);
  return [
    "## Routes",
    "[HTTP API](http.md) shows how to use these. `/reference` and `/openapi.json` on any node " +
    "have their parameters and responses. The parentheses give the " +
    "[permission](security.md#permissions), and the `op` for a [WebSocket](websocket.md).",
    "Three paths are aliases: `/kv` for `/v1/kv`, `/kv/{key}` for `/v1/kv/{key}`, and " +
    "`/v1/key?key=…`, which takes the key of the latter in its query.",
    ...[...subjects].flatMap(([subject, names]) => [`### ${subject}`, names.map(routeLine)]),
  ];
}

function routeLine(name: OperationName): string {
  const { method, path } = specOf(name);
  const { summary, permission } = descriptionOf(name);
  const op = isSocketOperation(name) || name === "watch" ? `; \`${name}\`` : "";
  return `- \`${method} ${path}\` (${permission}${op}): ${summary}`;
}

function errorCodes(): readonly Part[] {
  const codes = Object.keys(FAILURES).sort() as FailureCode[];
  return [
    "## Error codes",
    "The parentheses give the HTTP status, and say whether a retry may succeed. A failed write " +
    "had no effect, unless its [outcome is unknown](guarantees.md#unknown-outcomes). The " +
    "`outcome` in a response takes precedence over this list.",
    codes.map(errorLine),
    "The TypeScript client adds these codes:",
    Object.entries(CLIENT_ERRORS).map(([code, text]) => `- \`${code}\`: ${text}`),
    "With `--json`, commands also have codes for their own failures, such as " +
    "`file_not_readable`. Their message gives the cause.",
  ];
}

function errorLine(code: FailureCode): string {
  const { status, retryable, outcome, meaning } = FAILURES[code];
  const facts = [`${status}`];
  if (retryable) facts.push("retryable");
  if (outcome === "unknown") facts.push("outcome unknown");
  return `- \`${code}\` (${facts.join(", ")}): ${meaning} ${ADVICE[code]}`.trimEnd();
}

function clientMethods(): readonly Part[] {
  return [
    "## Methods of the client",
    "`kv` is the result of [`connect`](guides/client.md). The other objects come from `kv.txn`, " +
    "`kv.collection`, `kv.lease`, and `kv.lock` or `kv.elect`. Your editor shows the options of " +
    "each method, and an example.",
    clientMethodLists().flat(),
  ];
}

async function commands(): Promise<readonly Part[]> {
  const leaves = [...walkCommands(await loadCommands())].filter(({ command }) =>
    !command.subcommands
  );
  const all = await Promise.all(leaves.map(async ({ path, command }) => {
    const isSetting = (flag: Flag) =>
      path === "serve" && NODE_SETTINGS.some(({ name }) => name === flag.name);
    return { path, command, flags: (await flagsOf(command)).filter((flag) => !isSetting(flag)) };
  }));
  // Of the meanings that several commands give a flag, the commonest is described once.
  const uses = Map.groupBy(all.flatMap(({ flags }) => flags), flagLine);
  const repeated = [...uses.values()].filter(({ length }) => length > 1)
    .sort((a, b) => b.length - a.length).map(([flag]) => flag!);
  const shared = [...Map.groupBy(repeated, flagName).values()]
    .map(([commonest]) => flagLine(commonest!)).sort();
  const lines = all.flatMap(({ path, command, flags }) => {
    const { own = [], named = [] } = Object.groupBy(
      flags,
      (flag) => shared.includes(flagLine(flag)) ? "named" : "own",
    );
    return [
      `- **\`${usageOf({ path, command })}\`**: ${quoted(command.summary)}`,
      ...own.map((flag) => `  ${flagLine(flag)}`),
      ...named.length === 0 ? [] : [`  - ${named.map(flagName).join(", ")}`],
    ];
  });
  return [
    "## Commands",
    "These are the commands of [`raftkv`](command-line.md). The `--help` of each has details " +
    "and examples. `serve` also takes the [settings](#settings).",
    lines,
    "Flags without a description above:",
    shared,
    "Every command takes these flags:",
    COMMON_FLAGS.map(flagLine),
  ];
}

function flagName({ name }: Flag): string {
  return `\`--${name}\``;
}

function flagLine({ name, value, summary }: Flag): string {
  return `- \`--${name}${value === undefined ? "" : ` ${value}`}\`: ${quoted(summary)}`;
}

const USUAL_RANGE = "from 1 to 3600000";

function settings(): readonly Part[] {
  const lines = NODE_SETTINGS.map(({ name, meaning, placeholder, expected, isSecret }) => {
    const flag = isSecret ? "" : `\`--${name} ${placeholder}\`, `;
    const [range] = /from \d+ to \d+/.exec(expected) ?? [];
    const text = range === undefined || range === USUAL_RANGE ? meaning : `${meaning}; ${range}`;
    return `- ${flag}\`${variableOf(name)}\`: ${quoted(text)}`;
  });
  return [
    "## Settings",
    "[Configuration](configuration.md) says how to set these on a node. `MS` is a number of " +
    "milliseconds, or a [duration](command-line.md#durations) with units. A `SIZE` is a number " +
    "of bytes, or a whole number of `KiB`, `MiB`, `GiB` or `TiB`, as in `64MiB`. The ranges " +
    `below are in milliseconds and bytes. An \`MS\` without one goes ${USUAL_RANGE}.`,
    lines,
  ];
}

async function metrics(): Promise<readonly Part[]> {
  const options = { directory: ":memory:", listen: "127.0.0.1:0", rootToken: crypto.randomUUID() };
  const definition = defineStateMachine({
    initial: () => 0,
    apply: (state) => ({ state, result: null }),
    query: (state) => state,
  });
  await using store = await RaftKV.open(options);
  await using machine = await RaftKV.openMachine(definition, options);
  const ofStore = await metricLines(store.node.url, options.rootToken);
  const ofMachine = await metricLines(machine.node.url, options.rootToken);
  return [
    "## Metrics",
    "A node serves these to [Prometheus](monitoring.md) at `/metrics`. The metrics of peers have " +
    "the label `peer`, and those of memory use `part`. Requests have `method` and `route`, and " +
    "their counter also has `code`. A metric is a gauge unless it is marked.",
    ofStore,
    "With a [state machine of your own](guides/state-machines.md), these replace " +
    "`raftkv_memory_*` and `raftkv_mvcc_*`:",
    ofMachine.filter((line) => !ofStore.includes(line)),
  ];
}

async function metricLines(url: string, token: string): Promise<readonly string[]> {
  await using kv = connect({ endpoints: [url], token, discover: false, timeoutMs: 60_000 });
  const heads = (await kv.metrics()).matchAll(/^# HELP (\w+) (.+)\n# TYPE \w+ (\w+)/gm);
  return Array.from(
    heads,
    ([, name, help = "", type]) =>
      `- \`${name}\`${type === "gauge" ? "" : ` (${type})`}: ${quoted(help)}`,
  ).sort();
}

/** Marks the flags, variables and URLs in a line of plain text as code. */
function quoted(text: string): string {
  return text.replaceAll(/--[a-z-]+|RAFTKV_\w+|(?:n1=)?http:[^\s,)]+|:memory:|\*/g, "`$&`");
}
