// `raftkv watch`: prints changes of keys.

import type { Client, WatchEvent, WatchOptions } from "@raftkv/client";
import { stringifyWithExactValues } from "../terminal/output.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { createOutageNotes, openCommandClient } from "../connect/connection.ts";
import type { Sink } from "../context.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import {
  formatPairForSink,
  formatValueForTerminal,
  printableDenoValue,
  printableJsonText,
  printableKey,
  printableValue,
} from "../terminal/printable.ts";
import { listenForStop } from "../stop_signal.ts";
import { DENO_KEY_HELP, resolveKeyArgument, resolvePrefixArgument } from "../parse/keys.ts";
import {
  parseRevisionOrTimeFlag,
  revisionAtOrEmptyStore,
  type RevisionOrTime,
  WHEN_ARGUMENT_HELP,
} from "../parse/revision_or_time.ts";
import { countWithNoun } from "../parse/units.ts";

/** Prints changes of keys until it is stopped. */
export const watchCommand: Command = defineCommand({
  name: "watch",
  summary: "Print changes as they happen",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [
    { name: "key", value: "KEY", summary: "watch only this key" },
    {
      name: "from",
      value: "WHEN",
      summary: "start with this revision, or at a time such as 10m (default: now)",
    },
    { name: "since", value: "WHEN", summary: "the same as --from" },
    { name: "initial", summary: "print the current keys first" },
    { name: "prev", summary: "print the previous value of each key, too" },
  ],
  details: [
    "Prints each change as a line, in order. No change is missed if nodes fail or the cluster " +
    "is down for a while. If the next changes were compacted meanwhile, the current keys are " +
    "printed instead. Ctrl-C ends the watch.",
    "With --json, each event is one line of JSON. If no node responds within --timeout at the " +
    "start, the command fails.",
    WHEN_ARGUMENT_HELP,
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv watch jobs/", meaning: "Watch all keys that start with jobs/" },
    { line: "raftkv watch --key config --initial", meaning: "Show a key and then its changes" },
    {
      line: "raftkv watch jobs/ --from 120 --json",
      meaning: "Show all changes since revision 120 as JSON",
    },
  ],
  mistakes: {
    arguments:
      "watch takes one prefix and runs no program; pipe raftkv watch PREFIX --json into one",
  },
  job: "print",
  run: watch,
});

async function watch(
  invocation: Invocation<"initial" | "prev", "key" | "from" | "since">,
): Promise<ExitCode> {
  const { flags, output, context } = invocation;
  const [prefix = ""] = invocation.positionals;
  const key = flags.get("key");
  const [from, other] = (["from", "since"] as const).flatMap((name) =>
    parseRevisionOrTimeFlag(flags, name) ?? []
  );
  if (other !== undefined) throw new UsageError("Cannot use --since together with --from");
  if (key !== undefined && invocation.positionals.length > 0) {
    throw new UsageError("Cannot use PREFIX together with --key");
  }
  if (from !== undefined && flags.has("initial")) {
    throw new UsageError("Cannot use --initial together with --from or --since");
  }
  const stop = listenForStop(context);
  const notes = createOutageNotes(invocation);
  await using client = openCommandClient(invocation, { isLong: true, onError: notes.onError });
  const options: WatchOptions = {
    initial: flags.has("initial"),
    prevKv: flags.has("prev"),
    signal: stop.signal,
  };
  try {
    // A running watch waits through any outage. At the start a failure more likely means a wrong
    // address, so check once.
    await client.health({ signal: stop.signal });
    notes.start();
    const keys = key === undefined
      ? { prefix: await resolvePrefixArgument(client, prefix) }
      : { key: await resolveKeyArgument(client, key) };
    for await (
      const event of client.watch({
        ...keys,
        ...options,
        ...await resolveStartRevision(client, from),
      })
    ) {
      await output.write(
        output.isJson ? stringifyWithExactValues(event) : describeEvent(event, context.stdout),
      );
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    stop[Symbol.dispose]();
  }
  return EXIT.ok;
}

async function resolveStartRevision(
  client: Client,
  from: RevisionOrTime | undefined,
): Promise<WatchOptions> {
  if (from === undefined) return {};
  // The revision that was current at a time was written before it.
  return "revision" in from ? from : { revision: await revisionAtOrEmptyStore(client, from) + 1 };
}

function describeEvent(event: WatchEvent, sink: Sink): string {
  switch (event.type) {
    case "put":
      return `${event.revision} put ${formatPairForSink(event.entry, sink)}${
        describePreviousValue(event, sink)
      }`;
    case "delete":
      return `${event.revision} delete ${printableKey(event.key)}${
        describePreviousValue(event, sink)
      }`;
    case "reset":
      return [
        `${event.revision} all keys (${countWithNoun(event.entries.length, "key")})`,
        ...event.entries.map((entry) => `${event.revision} is ${formatPairForSink(entry, sink)}`),
      ].join("\n");
    case "bookmark":
      return `${event.revision} bookmark`;
  }
}

function describePreviousValue(
  { prevKv }: Extract<WatchEvent, { readonly prevKv?: unknown }>,
  sink: Sink,
): string {
  if (prevKv === undefined || prevKv === null) return "";
  if (sink.isTerminal) return ` (was ${formatValueForTerminal(prevKv)})`;
  const { raw } = prevKv;
  const text = printableDenoValue(prevKv) ??
    (raw.encoding === undefined ? printableJsonText(raw.json) : printableValue(raw));
  return ` (was ${text})`;
}
