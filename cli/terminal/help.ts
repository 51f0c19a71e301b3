// Help texts, made from the descriptions of the commands.

import { COMMON_FLAGS } from "../parse/common_flags.ts";
import { type Command, examplesOf, flagsOf, type NamedCommand, usageOf } from "../command.ts";
import type { Flag } from "../flag.ts";
import { loadCommandGroups } from "../commands.ts";
import type { Sink } from "../context.ts";

/** Returns the width of help texts: 80 characters, or that of a narrower terminal. */
export function helpWidthOf({ isTerminal, columns }: Sink): number {
  return isTerminal ? Math.min(COLUMNS, columns) : COLUMNS;
}

/** Returns the text of `raftkv --help`. */
export async function programHelpText(width: number = COLUMNS): Promise<string> {
  const groups = await loadCommandGroups();
  return [
    ...wrapToLines("RaftKV: a strongly consistent, replicated key-value store", width),
    "",
    ...wrapToLines("Usage: raftkv COMMAND [ARGUMENTS] [FLAGS]", width),
    "",
    ...groups.flatMap(({ title, commands }) =>
      formatSection(title, commandSummaryLines(commands, width))
    ),
    ...formatSection("Global flags", flagLines(COMMON_FLAGS, width)),
    "Exit codes:",
    ...formatTwoColumns(EXIT_CODE_MEANINGS.map((meaning, code) => [`${code}`, meaning]), width),
    "",
    ...wrapToLines("Run raftkv COMMAND --help for details and examples.", width),
  ].join("\n");
}

const EXIT_CODE_MEANINGS: readonly string[] = [
  "success",
  "failed; nothing changed, except for any steps that the error reports as done",
  "wrong usage or configuration",
  "outcome unknown: a write may have been applied",
  "no such key, lease, member, role or token",
  "a file is corrupt",
  "the state of the node differs from that of the other nodes",
  "the node lost acknowledged data and must be replaced",
  "the node was removed from the cluster, or lost its volume",
];

/**
 * Returns the text of `raftkv COMMAND --help`.
 *
 * @param options `isBrief`: whether to omit the global flags, and the examples that the
 * subcommands' own help has.
 */
export async function describeCommand(
  { path, command }: NamedCommand,
  { width = COLUMNS, isBrief = false } = {},
): Promise<string> {
  const { summary, details = [], subcommands } = command;
  const usage = subcommands ? `${path} COMMAND [ARGUMENTS]` : usageOf({ path, command });
  const paragraph = (text: string) => [...wrapToLines(text, width), ""];
  const examples = examplesOf(command).flatMap(({ line, meaning }) => [
    ...wrapToLines(meaning, width - 4).map((part) => `  # ${part}`),
    `  ${line}`,
  ]);
  return [
    ...[summary, `Usage: raftkv ${usage} [FLAGS]`, ...details].flatMap(paragraph),
    ...subcommands
      ? formatSection("Commands", commandSummaryLines(subcommands, width))
      : formatSection("Flags", flagLines(await flagsOf(command), width)),
    ...isBrief ? [] : formatSection("Global flags", flagLines(COMMON_FLAGS, width)),
    ...isBrief && subcommands ? [] : formatSection("Examples", examples),
    ...!isBrief && subcommands ? paragraph(`Run raftkv ${path} COMMAND --help for details.`) : [],
  ].join("\n").trimEnd();
}

function formatSection(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...lines, ""];
}

function commandSummaryLines(commands: readonly Command[], width: number): readonly string[] {
  return formatTwoColumns(
    commands.map((command) => [usageOf({ path: command.name, command }), command.summary]),
    width,
  );
}

function flagLines(flags: readonly Flag[], width: number): readonly string[] {
  return formatTwoColumns(
    flags.map((flag) => [
      flag.value === undefined ? `--${flag.name}` : `--${flag.name} ${flag.value}`,
      flag.summary,
    ]),
    width,
  );
}

function formatTwoColumns(
  rows: readonly (readonly [string, string])[],
  width: number,
): readonly string[] {
  const leftWidth = Math.min(
    Math.floor(width * LEFT_COLUMN_FRACTION_MAX),
    Math.max(0, ...rows.map(([left]) => left.length)),
  );
  const indent = " ".repeat(leftWidth + 4);
  return rows.flatMap(([left, right]) => {
    const [first = "", ...rest] = wrapToLines(right, width - indent.length);
    const others = rest.map((line) => indent + line);
    if (left.length <= leftWidth) return [`  ${left.padEnd(leftWidth)}  ${first}`, ...others];
    // An entry that is too long for its column gets its own lines.
    return [...wrapToLines(left, width - 2).map((line) => `  ${line}`), indent + first, ...others];
  });
}

const COLUMNS = 80;
const LEFT_COLUMN_FRACTION_MAX = 0.4;

/** Breaks a text between words into lines of at most `columns` characters. */
function wrapToLines(text: string, columns: number): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    const joined = `${last} ${word}`;
    if (last === undefined || joined.length > columns) lines.push(word);
    else lines[lines.length - 1] = joined;
  }
  return lines;
}
