// Builds the `raftkv rollback` command lines that resume or undo a change of many keys.

import type { FlagValues, Invocation } from "../command.ts";
import { shellQuote } from "../terminal/shell_quote.ts";

/** The arguments of a rollback. */
export interface RollbackArguments {
  readonly prefix: string;
  readonly to: number;
  readonly until: number;
  /** The backup file or the target, if the keys come from one. */
  readonly from?: string | undefined;
  /** The store in that target. */
  readonly store?: string | undefined;
  readonly includeLeased?: boolean;
}

/**
 * The flags that select a cluster and authenticate to it. They are copied into the printed command,
 * which could otherwise change another cluster.
 */
const CONNECTION_FLAGS = [
  "endpoints",
  "node",
  "token-file",
  "cacert",
  "client-cert",
  "client-key",
] as const;

/**
 * Returns a `raftkv rollback` command line, quoted for a POSIX shell.
 *
 * @param given The flags of the command that prints it.
 */
export function rollbackLine(
  { prefix, to, until, from, store, includeLeased }: RollbackArguments,
  given: Pick<FlagValues, "all">,
): string {
  const flags = [
    ...CONNECTION_FLAGS.flatMap((name) =>
      given.all(name).map((value) => `--${name} ${shellQuote(value)}`)
    ),
    ...from === undefined ? [] : [`--from ${shellQuote(from)}`],
    ...store === undefined ? [] : [`--store ${store}`],
    `--to ${to} --until ${until}`,
    ...includeLeased === true ? ["--include-leased"] : [],
  ].join(" ");
  if (prefix.startsWith("-")) return `raftkv rollback ${flags} -- ${shellQuote(prefix)}`;
  return `raftkv rollback ${prefix === "" ? "--all" : shellQuote(prefix)} ${flags}`;
}

/**
 * Returns the rollback command for a person to paste. If the nodes came from `RAFTKV_ENDPOINTS`, it
 * adds them as `--endpoints`, because the variable may have been set for one command only.
 */
export function rollbackLineWithEnvEndpoints(
  rollback: RollbackArguments,
  { flags, context }: Pick<Invocation, "flags" | "context">,
): string {
  const endpoints = context.env("RAFTKV_ENDPOINTS")?.trim() ?? "";
  const isNamed = (flags.get("endpoints") ?? flags.get("node")) !== undefined;
  if (isNamed || endpoints === "") return rollbackLine(rollback, flags);
  return rollbackLine(rollback, {
    all: (name) => name === "endpoints" ? [endpoints] : flags.all(name),
  });
}
