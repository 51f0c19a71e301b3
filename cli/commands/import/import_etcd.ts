// Imports a running etcd, and raises the cluster's revision above etcd's.

import { type Client, KvError } from "@raftkv/client";
import { escapeBytes, toBinaryString } from "@raftkv/core/codec";
import type { Invocation } from "../../command.ts";
import type { EtcdFlagName } from "../../etcd/location.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import {
  countWithNoun,
  describeMsAsSeconds,
  parseCountFlag,
  parseDurationMsFlag,
} from "../../parse/units.ts";
import { listenForStop } from "../../stop_signal.ts";
import { warnAndConfirmIfInteractive } from "../../terminal/confirm.ts";
import { ProgressBar } from "../../terminal/progress.ts";
import { errorWithCopyProgress } from "../../deno_kv/copy.ts";
import { TIMEOUT_MS_DEFAULT } from "../../deno_kv/remote_database.ts";
import { describeCountsAndHowToResume } from "./stop_report.ts";
import type { CallTimeoutAndSignal } from "../../etcd/calls.ts";
import { whyEtcdApiWouldReject } from "./etcd_only_pairs.ts";
import { ImportForecast } from "./forecast.ts";
import { describeCountAndKeys, KEYS_SHOWN } from "./key_names.ts";
import { ImportSizeEstimator } from "./sizes.ts";
import { EtcdCopier, isCopiedWithLease } from "./etcd_copy.ts";
import { EtcdSource } from "../../etcd/source.ts";
import { catchPermanentRefusalAsNull, UndoCheck } from "../../bulk/undo_check.ts";
import { describeKey, EtcdTarget } from "../../etcd/target.ts";

/** The keys to read from etcd: all at `revision`, except for the first `skip` keys without a lease. */
interface EtcdKeySelection {
  readonly source: EtcdSource;
  readonly revision: number;
  readonly skip: number;
}

/** Imports the etcd at a URL. */
export async function importEtcd(
  invocation: Invocation<"dry-run" | "yes", "database" | "skip" | EtcdFlagName>,
  url: string,
): Promise<ExitCode> {
  const { flags, context } = invocation;
  if (flags.get("database") !== undefined) {
    throw new UsageError(`Cannot use --database: "${url}" is not a Deno KV database`);
  }
  using stop = listenForStop(context);
  const timeoutMs = parseDurationMsFlag(flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
  const limits = { timeoutMs, signal: stop.signal };
  using source = new EtcdSource(invocation, { url, ...limits });
  if (flags.has("dry-run")) await showDryRun(invocation, { source, signal: stop.signal });
  else await copyEtcdIntoCluster(invocation, { source, limits });
  return EXIT.ok;
}

async function copyEtcdIntoCluster(
  invocation: Invocation<"yes", "skip">,
  { source, limits }: { readonly source: EtcdSource; readonly limits: CallTimeoutAndSignal },
): Promise<void> {
  const { flags, context, output } = invocation;
  const skip = parseCountFlag(flags, "skip") ?? 0;
  await using client = openCommandClient(invocation, { isLong: true });
  using target = new EtcdTarget(invocation, limits);
  const bar = new ProgressBar(context.stderr);
  const startedMs = performance.now();
  const elapsedMs = () => Math.round(performance.now() - startedMs);
  let first = { revision: 0, count: 0 };
  let last = { revision: 0 };
  let replaced: readonly string[] | null;
  const copy: EtcdCopier = new EtcdCopier(source, {
    target,
    onStored() {
      const { stored: count, expired } = copy;
      const bytes = skip + count + expired;
      bar.paint({ count, bytes, bytesTotal: first.count, elapsedMs: elapsedMs() });
    },
  });
  try {
    first = await source.head();
    replaced = await findKeysToBeReplaced(client, { source, revision: first.revision, skip });
    if (replaced === null) await output.note("could not check which values the import replaces");
    else if (replaced.length > 0) {
      await output.note(`the import replaces ${describeCountAndKeys(replaced)}`);
    }
    const check = await UndoCheck.begin(invocation, client);
    const subject = "An import from etcd compacts the history.";
    const warning = await check.predictHistoryLoss("compacts");
    await warnAndConfirmIfInteractive(invocation, { subject, warning, signal: limits.signal });
    await output.track(client.raiseRevision(first.revision + 1, limits)).catch(
      rethrowRangeTooLargeWithAdvice,
    );
    await copy.run(first.revision, skip);
    last = await source.head();
    // A client that resumes at a revision of etcd finds it compacted, and reads again.
    if (target.revision > 0) await client.compact(target.revision, limits).catch(ignoreCompacted);
  } catch (error) {
    throw errorWithCopyProgress(error, describeCountsAndHowToResume(copy, copy.past));
  } finally {
    await bar.clear();
  }
  const { stored, leases, expired } = copy;
  const { revision } = first;
  const missed = last.revision - first.revision;
  const counts = { stored, replaced: replaced?.length, leases, expired };
  await output.result({
    json: { ...counts, revision, missed, format: "etcd", elapsedMs: elapsedMs() },
    text:
      `stored ${countWithNoun(stored, "key")} and ${
        countWithNoun(leases, "lease")
      } of etcd's revision ` +
      `${revision} in ${describeMsAsSeconds(elapsedMs())}` +
      (expired > 0 ? `; skipped ${countWithNoun(expired, "key")} whose lease has ended` : ""),
  });
  if (missed > 0) {
    await output.note(
      `etcd has ${countWithNoun(missed, "newer revision")}: those changes are not imported`,
    );
  }
}

/** Returns the keys of an import that the cluster has already; null if the token may not read them. */
async function findKeysToBeReplaced(
  client: Client,
  part: EtcdKeySelection,
): Promise<readonly string[] | null> {
  // If the cluster is empty, nothing is replaced, and etcd need not be read an extra time.
  if (await client.count({ prefix: "" }).catch(catchPermanentRefusalAsNull) === 0) return [];
  const sizes = new ImportSizeEstimator();
  for await (const { key, pair } of selectedPairs(part)) sizes.addSize(key, pair.value.length);
  const { footprint, existing } = await sizes.measure(client);
  return footprint === null ? null : existing;
}

/** Yields the pairs to import, each with the value for `--skip` that gets past it, if there is one. */
async function* selectedPairs({ source, revision, skip }: EtcdKeySelection) {
  let counted = 0;
  for await (const pair of source.pairs(revision)) {
    const past = isCopiedWithLease(pair) ? undefined : ++counted;
    if ((past ?? Infinity) > skip) yield { pair, past, key: escapeBytes(toBinaryString(pair.key)) };
  }
}

function rethrowRangeTooLargeWithAdvice(error: unknown): never {
  if (!(error instanceof KvError) || error.code !== "range_too_large") throw error;
  throw new KvError("The cluster has too much history: run raftkv compact first", error);
}

function ignoreCompacted(error: unknown): void {
  if (!(error instanceof KvError) || error.code !== "compacted") throw error;
}

async function showDryRun(
  invocation: Invocation<never, "skip">,
  { source, signal }: { readonly source: EtcdSource; readonly signal: AbortSignal },
): Promise<void> {
  const { flags, output } = invocation;
  const skip = parseCountFlag(flags, "skip") ?? 0;
  await using forecast = await ImportForecast.begin(invocation, signal);
  if (!forecast.mayRaiseRevision) {
    const message =
      "Cannot import etcd: The token must be allowed to compact, and to write all keys";
    throw new CommandFailure(message, { code: "permission_denied" });
  }
  const firstKeys: string[] = [];
  const leases = new Set<number | bigint>();
  let revision: number;
  let count = 0;
  try {
    ({ revision } = await source.head());
    for await (const { pair, key, past } of selectedPairs({ source, revision, skip })) {
      if (count++ < KEYS_SHOWN) firstKeys.push(describeKey(pair));
      if (pair.lease !== 0) leases.add(pair.lease);
      forecast.sizes.addSize(key, pair.value.length);
      forecast.add({ key, past, fault: whyEtcdApiWouldReject(pair) });
    }
  } catch (error) {
    throw errorWithCopyProgress(error, "nothing was stored");
  }
  await forecast.throwIfRefused();
  const what = `${countWithNoun(count, "key")} and ${countWithNoun(leases.size, "lease")}`;
  await output.result({
    json: { count, leases: leases.size, revision, format: "etcd" },
    text: [
      ...firstKeys,
      ...count > KEYS_SHOWN ? ["…"] : [],
      `would store ${what} of etcd's revision ${revision}`,
    ].join("\n"),
  });
  await output.warn(await forecast.warnings({ compacts: true }));
}
