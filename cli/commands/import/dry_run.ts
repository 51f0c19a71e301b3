// Shows what the import of a file would store, and fails where the import would.

import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { countWithNoun } from "../../parse/units.ts";
import { formatPairForSink, printableKey, shortened } from "../../terminal/printable.ts";
import { asEtcdOnlyPair, needsEtcdApi, whyEtcdApiWouldReject } from "./etcd_only_pairs.ts";
import { toImportCommandFailure } from "./failure.ts";
import { ImportForecast } from "./forecast.ts";
import { KEYS_SHOWN } from "./key_names.ts";
import type { Input } from "../../sources/input.ts";
import { describeSkippedLeasedKeys } from "../../sources/pair.ts";
import { whyNodeWouldRejectPair } from "../../sources/stored_form.ts";

/** Reads the whole input, and prints what an import would store. */
export async function dryRun(
  invocation: Invocation<"show-values">,
  { input: { format, notes, warning, pairs }, skip, signal }: {
    readonly input: Input;
    readonly skip: number;
    readonly signal: AbortSignal;
  },
): Promise<ExitCode> {
  const { flags, output, context: { stdout } } = invocation;
  await using forecast = await ImportForecast.begin(invocation, signal);
  const first: string[] = [];
  const counts = { read: 0, count: 0, leased: 0 };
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
      const fault = needsEtcdApi(pair, format)
        ? whyEtcdApiWouldReject(asEtcdOnlyPair(pair)!)
        : whyNodeWouldRejectPair(pair);
      forecast.sizes.add(pair);
      forecast.add({ ...pair, fault, past: counts.read });
    }
  } catch (error) {
    await forecast.throwIfRefused();
    const failure = { before: counts.read, pair: undefined, error };
    throw toImportCommandFailure(failure, { signal, isDry: true });
  }
  await forecast.throwIfRefused();
  const { count, leased } = counts;
  if (count > KEYS_SHOWN) first.push("…");
  const text = `would store ${countWithNoun(count, "pair")}, read as ${format}${
    describeSkippedLeasedKeys(leased)
  }`;
  await output.result({
    json: { count, leased, format, notes, warning },
    text: [...first, text].join("\n"),
  });
  if (count > 0) await output.warn(await forecast.warnings({ compacts: false }));
  return EXIT.ok;
}
