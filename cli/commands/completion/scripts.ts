// Generates completion scripts from the tree of commands. Each script follows the typed words down
// the tree, skipping flags and their values, and offers what the command at that place accepts.

import { type Command, flagsOf, walkCommands } from "../../command.ts";
import type { Flag } from "../../flag.ts";
import { COMMON_FLAGS } from "../../parse/common_flags.ts";
import { shellQuote } from "../../terminal/shell_quote.ts";

/** A command, with the subcommands and flags that may follow it. */
export interface CommandNode {
  /** The words that lead here, such as `raftkv member add`. */
  readonly path: string;
  readonly subcommands: readonly Command[];
  readonly flags: readonly Flag[];
}

/** Returns a `CommandNode` for `raftkv` itself, and one for each command and subcommand. */
export async function commandNodesOf(
  commands: readonly Command[],
): Promise<readonly CommandNode[]> {
  const nodes = await Array.fromAsync(walkCommands(commands), async ({ path, command }) => ({
    path: `raftkv ${path}`,
    subcommands: command.subcommands ?? [],
    flags: await flagsOf(command),
  }));
  return [{ path: "raftkv", subcommands: commands, flags: [] }, ...nodes];
}

/** Returns the script for bash. */
export function bash(nodes: readonly CommandNode[]): string {
  return `_raftkv() {
  local current="\${COMP_WORDS[COMP_CWORD]}" typed
  # COMP_WORDS would split a URL at its colons. The dot stands in for an empty last word.
  read -a typed <<< "\${COMP_LINE:0:COMP_POINT}."
  set -- "\${typed[@]:1:\${#typed[@]}-2}"
${candidateSelectionScript(nodes, (word) => word)}
  COMPREPLY=($(compgen -W "\${offers[*]}" -- "$current"))
}
complete -o default -F _raftkv raftkv
`;
}

/** Returns the script for zsh. */
export function zsh(nodes: readonly CommandNode[]): string {
  return `#compdef raftkv
_raftkv() {
  local current="$PREFIX"
  set -- "\${(@)words[2,CURRENT-1]}"
${candidateSelectionScript(nodes, (word, summary) => shellQuote(`${word}:${summary}`))}
  if (( $#offers )); then _describe raftkv offers; else _files; fi
}
# In a directory of $fpath this file is the function itself, at the first TAB.
if [[ "$funcstack[1]" == _raftkv ]]; then _raftkv "$@"; else compdef _raftkv raftkv; fi
`;
}

/** Returns code for bash and zsh that sets `offers` from the words in `$@` and `$current`. */
function candidateSelectionScript(
  nodes: readonly CommandNode[],
  offer: (word: string, summary: string) => string,
): string {
  const list = (items: readonly (Command | Flag)[], dashes = "") =>
    items.map(({ name, summary }) => offer(dashes + name, summary)).join(" ");
  const cases = nodes.map(({ path, subcommands, flags }) =>
    `    '${path}') offers=(${list(subcommands)}) flags=(${list(flags, "--")}) ;;`
  );
  return `  local place=raftkv skip="" word
  local -a offers flags
  for word in "$@"; do
    if [[ -n "$skip" ]]; then skip=""; continue; fi
    case "$place $word" in
      *' --') skip=1; break ;;
      ${
    valuedFlagCasePatterns(nodes).map((pattern) => pattern.replaceAll(" ", "\\ ")).join("|")
  }) skip=1 ;;
      ${nodes.map(({ path }) => shellQuote(path)).join("|")}) place="$place $word" ;;
    esac
  done
  case "$place" in
${cases.join("\n")}
  esac
  if [[ "$current" == -* ]]; then offers=("\${flags[@]}" ${list(COMMON_FLAGS, "--")}); fi
  if [[ -n "$skip" ]]; then offers=(); fi`;
}

/** Returns the script for fish. */
export function fish(nodes: readonly CommandNode[]): string {
  const option = ({ name, value, summary }: Flag) =>
    `-l ${name}${value === undefined ? "" : " -r"} -d ${shellQuote(summary)}`;
  const offers = nodes.flatMap(({ path, subcommands, flags }) =>
    [
      ...subcommands.map(({ name, summary }) => `-f -a ${name} -d ${shellQuote(summary)}`),
      ...flags.map(option),
    ].map((offer) => `-n '__raftkv_at ${path}' ${offer}`)
  );
  return `function __raftkv_at
  set -l place raftkv
  set -l skip 0
  for word in (commandline -opc)[2..-1]
    if test $skip = 1; set skip 0; continue; end
    switch "$place $word"
      case ${valuedFlagCasePatterns(nodes).map(shellQuote).join(" ")}
        set skip 1
      case ${nodes.map(({ path }) => shellQuote(path)).join(" ")}
        set place "$place $word"
    end
  end
  test "$place" = "$argv"
end
${[...COMMON_FLAGS.map(option), ...offers].map((offer) => `complete -c raftkv ${offer}`).join("\n")}
`;
}

/** Returns patterns such as `raftkv put --ttl` for the flags whose value is the next word. */
function valuedFlagCasePatterns(nodes: readonly CommandNode[]): readonly string[] {
  return [{ path: "*", flags: COMMON_FLAGS }, ...nodes].flatMap(({ path, flags }) =>
    flags.filter(({ value }) => value !== undefined).map(({ name }) => `${path} --${name}`)
  );
}
