// Shows what the import of a file would store, and predicts what it would replace and what would stop it.

import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { reasonWithoutFullStop } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { formatPairForSink, printableKey, shortened } from "../../terminal/printable.ts";
import { UndoCheck } from "../../bulk/undo_check.ts";
import { needsEtcdApi } from "./etcd_only_pairs.ts";
import { ImportSizeEstimator } from "./sizes.ts";
import { toImportCommandFailure } from "./failure.ts";
import type { Input } from "../../sources/input.ts";
import { describeSkippedLeasedKeys } from "../../sources/pair.ts";
import { whyNodeWouldRejectPair } from "../../sources/stored_form.ts";

const KEYS_SHOWN = 10;
/** The length at which a key is truncated in a note. */
const SHOWN_KEY_LENGTH_MAX = 80;

/**
 * Reads the whole input, and prints what an import would store. The cluster is asked only for
 * warnings, so the result and the exit code do not depend on it.
 */
export async function dryRun(
  invocation: Invocation<"show-values">,
  { input: { format, notes, warning, pairs }, skip, signal }: {
    readonly input: Input;
    readonly skip: number;
    readonly signal: AbortSignal;
  },
): Promise<ExitCode> {
  const { flags, output, context: { stdout } } = invocation;
  const first: string[] = [];
  const refusals: string[] = [];
  const sizes = new ImportSizeEstimator();
  const counts = { read: 0, count: 0, leased: 0, refused: 0 };
  try {
    for await (const { pair } of pairs) {
      if (counts.read++ < skip) continue;
      if (pair.isLeased === true) {
        counts.leased++;
        continue;
      }
      if (counts.count++ < KEYS_SHOWN) {
        const line = flags.has("show-values")
          ? formatPairForSink({ key: pair.key, raw: pair.value }, stdout)
          : printableKey(pair.key);
        first.push(shortened(line, stdout.columns));
      }
      sizes.add(pair);
      const reason = needsEtcdApi(pair, format) ? null : whyNodeWouldRejectPair(pair);
      if (reason !== null && counts.refused++ < KEYS_SHOWN) {
        refusals.push(
          `would stop at ${shortPrintableKey(pair.key)} of line ${pair.line}: ${reason}`,
        );
      }
    }
  } catch (error) {
    throw toImportCommandFailure({ before: 0, pair: undefined, error }, { signal, isDry: true });
  }
  const { count, leased, refused } = counts;
  if (count > KEYS_SHOWN) first.push("…");
  const text = `would store ${countWithNoun(count, "pair")}, read as ${format}${
    describeSkippedLeasedKeys(leased)
  }`;
  await output.result({
    json: { count, leased, format, notes, warning },
    text: [...first, text].join("\n"),
  });
  if (refused > KEYS_SHOWN) {
    refusals.push(`would also stop at ${countWithNoun(refused - KEYS_SHOWN, "more key")}`);
  }
  await output.warn([
    ...refusals,
    ...count === 0 ? [] : await fetchImportWarnings(invocation, { sizes, signal, compacts: false }),
  ]);
  return EXIT.ok;
}

/**
 * Asks the cluster what the import would replace, and whether the token, the quota and the history
 * allow it. Returns warnings about that, or one that says why it could not check.
 */
export async function fetchImportWarnings(
  invocation: Invocation,
  { sizes, signal, compacts }: {
    readonly sizes: ImportSizeEstimator;
    readonly signal: AbortSignal;
    readonly compacts: boolean;
  },
): Promise<string[]> {
  const unchecked = "could not check which values it would replace";
  const absent = new AbortController();
  const stop = AbortSignal.any([signal, absent.signal]);
  try {
    const onAllRefused = () => absent.abort(new Error("No node is running"));
    await using client = openCommandClient(invocation, { onAllRefused });
    stop.addEventListener("abort", () => void client.close());
    await client.describeNode({ signal: stop });
    const check = await UndoCheck.begin(invocation, client);
    const { footprint, existing } = await sizes.measure(client);
    const replaced = footprint === null
      ? `${unchecked}: The token may not read them`
      : describeKeysToBeReplaced(existing);
    const forbidden = check.forbiddenAmong(sizes.keys());
    return [
      replaced,
      forbidden === null
        ? null
        : `would stop at ${shortPrintableKey(forbidden)}: The token may not write it`,
      check.quotaWarning(footprint),
      await check.predictHistoryLoss(compacts ? "compacts" : footprint),
    ].filter((note) => note !== null);
  } catch (error) {
    const reason = reasonWithoutFullStop(stop.aborted ? stop.reason : error);
    return [`${unchecked}, nor the token and the quota: ${reason}`];
  }
}

function describeKeysToBeReplaced(keys: readonly string[]): string | null {
  return keys.length === 0 ? null : `would replace ${describeCountAndKeys(keys)}`;
}

/** Returns a text such as `2 values: a, b`, with at most the first ten keys. */
export function describeCountAndKeys(keys: readonly string[]): string {
  const names = [
    ...keys.slice(0, KEYS_SHOWN).map(shortPrintableKey),
    ...keys.length > KEYS_SHOWN ? ["…"] : [],
  ];
  return `${countWithNoun(keys.length, "value")}: ${names.join(", ")}`;
}

function shortPrintableKey(key: string): string {
  return shortened(printableKey(key), SHOWN_KEY_LENGTH_MAX);
}
