// Translates an etcdctl command line into a raftkv one. Only lines that raftkv cannot parse get
// here, so a translation never changes the meaning of a valid line.

import { UsageError } from "../failures.ts";
import { parseSwitch } from "./arguments.ts";
import { COMMON_FLAGS } from "./common_flags.ts";
import {
  ETCDCTL_LONG_FLAG_BY_SHORT,
  ETCDCTL_TRANSLATION_RULES,
  type EtcdctlTranslationRule,
  RANGE_DELETION_ADVICE,
} from "./etcdctl_habits.ts";

/**
 * The commands whose lines are never translated, because a flag such as `--cert` would be meant for
 * a server rather than for the client.
 */
const UNTRANSLATED_COMMANDS: readonly string[] = ["serve", "cluster", "proxy", "import"];

/**
 * Returns the raftkv form of an etcdctl command line; null if no translation rule applies.
 *
 * @throws {UsageError} with advice, for an etcdctl command or flag that has no translation
 */
export function translateEtcdctlLine(args: readonly string[]): readonly string[] | null {
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  const given = tokenizeArguments(args.slice(0, end));
  if (UNTRANSLATED_COMMANDS.includes(positionalWordsOf(given)[0] ?? "")) return null;
  const tokens = ETCDCTL_TRANSLATION_RULES.reduce(applyTranslationRule, given);
  if (tokens.length === given.length && tokens.every((token, at) => token === given[at])) {
    return null;
  }
  const [command, ...positionals] = [...positionalWordsOf(tokens), ...args.slice(end + 1)];
  if (command === "del" && positionals.length > 1) {
    // We would delete the end of the range, which etcdctl keeps.
    throw new UsageError(`Unsupported range of etcdctl: ${RANGE_DELETION_ADVICE}`);
  }
  // etcdctl takes any flag before the command.
  const first = tokens.find((token) => token.flag === undefined);
  const ordered = first ? [first, ...tokens.filter((token) => token !== first)] : tokens;
  return [...ordered.flatMap((token) => token.args), ...args.slice(end)];
}

/** A word, or a flag with its value. */
interface Token {
  /** The arguments of the command line that make up this token. */
  readonly args: readonly string[];
  /** The long name of a flag, with its dashes; empty once a rule has translated it. */
  readonly flag?: string;
  readonly value?: string | undefined;
}

/**
 * Splits the `typed` or `means` pattern of an {@linkcode EtcdctlTranslationRule} into its commands,
 * flag and value.
 */
function parseRulePattern(text: string) {
  const start = text.includes("--") ? text.indexOf("--") : text.length;
  const [flag = "", value] = text.slice(start).split("=");
  const commands = text.slice(0, start).trim().split("|");
  return { commands: commands.map((path) => path === "" ? [] : path.split(" ")), flag, value };
}

const VALUED_FLAGS: ReadonlySet<string> = new Set([
  ...ETCDCTL_TRANSLATION_RULES.map(({ typed }) => parseRulePattern(typed)).flatMap((
    { flag, value },
  ) => value === "*" ? flag : []),
  ...COMMON_FLAGS.flatMap(({ name, value }) => value === undefined ? [] : `--${name}`),
]);

function tokenizeArguments(args: readonly string[]): readonly Token[] {
  const tokens: Token[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at]!;
    if (!/^-[a-z-]/i.test(arg)) {
      tokens.push({ args: [arg] });
      continue;
    }
    const [name = "", ...rest] = arg.replace(/^-w(?=json$|table$|simple$|fields$)/, "-w=").split(
      "=",
    );
    const flag = ETCDCTL_LONG_FLAG_BY_SHORT.get(name) ?? name;
    const next = args[at + 1];
    if (rest.length > 0) tokens.push({ args: [arg], flag, value: rest.join("=") });
    else if (!VALUED_FLAGS.has(flag)) tokens.push({ args: [arg], flag });
    // A flag without its value must not swallow `--dry-run`.
    else if (next === undefined || next.startsWith("--")) {
      tokens.push({ args: [arg], flag, value: "" });
    } else tokens.push({ args: [arg, args[++at]!], flag, value: next });
  }
  return tokens;
}

function positionalWordsOf(tokens: readonly Token[]): readonly string[] {
  return tokens.flatMap((token) => token.flag === undefined ? token.args : []);
}

/** Applies one translation rule, and returns the resulting tokens. */
function applyTranslationRule(
  tokens: readonly Token[],
  habit: EtcdctlTranslationRule,
): readonly Token[] {
  const typed = parseRulePattern(habit.typed);
  const words = positionalWordsOf(tokens);
  const path = typed.commands.find((each) => each.every((word, at) => word === words[at]));
  if (path === undefined) return tokens;
  // `raftkv watch` has its own `--key` flag.
  if (typed.flag === "--key" && words[0] === "watch") return tokens;
  const found = tokens.filter((token) => typed.flag !== "" && token.flag === typed.flag);
  const matches = found.filter((token) => hasExpectedFlagValue(token, typed.value));
  // A switch that is turned off has no effect.
  const isOff = (token: Token) => typed.value === undefined && !matches.includes(token);
  const rest = tokens.filter((token) => !(found.includes(token) && isOff(token)));
  if (typed.flag !== "" && matches.length === 0) return rest;
  if ("answer" in habit) {
    const what = typed.flag === ""
      ? `command "${path.join(" ")}"`
      : `flag "${matches[0]!.args[0]!.split("=")[0]}"`;
    throw new UsageError(`Unsupported ${what} of etcdctl: ${habit.answer}`);
  }
  const { commands: [command = []], flag, value } = parseRulePattern(habit.means);
  const translated = rest.flatMap((token): readonly Token[] => {
    if (!matches.includes(token)) return [token];
    return flag === "" ? [] : [{ args: [value ? `${flag}=${token.value}` : flag], flag: "" }];
  });
  if (command.length === 0) return translated;
  const replaced = translated.filter((token) => token.flag === undefined).slice(0, path.length);
  return [
    ...command.map((word) => ({ args: [word] })),
    ...translated.filter((token) => !replaced.includes(token)),
  ];
}

/**
 * Whether a flag has the value that a rule expects. A rule without a value matches a switch that is
 * on.
 */
function hasExpectedFlagValue({ flag = "", value }: Token, expected: string | undefined): boolean {
  if (VALUED_FLAGS.has(flag)) return expected === "*" || expected === value?.toLowerCase();
  return parseSwitch(value ?? "true", flag) === (expected !== "false");
}
