// Imports a file or a server of Deno KV into a database of the cluster.

import type { KvError } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, hasUnknownOutcome, reasonOf, UsageError } from "../../failures.ts";
import { listenForStop } from "../../stop_signal.ts";
import { countWithNoun, describeMsAsSeconds, parseCountFlag } from "../../parse/units.ts";
import { isCausedByPair } from "./failure.ts";
import { ImportForecast } from "./forecast.ts";
import { KEYS_SHOWN } from "./key_names.ts";
import { describeCountsAndHowToResume, describeDryStop, type ImportCounts } from "./stop_report.ts";
import { UndoCheck } from "../../bulk/undo_check.ts";
import { databaseOf, openClusterTransport, RemoteDatabase } from "../../deno_kv/remote_database.ts";
import { copy, errorWithCopyProgress } from "../../deno_kv/copy.ts";
import { describeKey, type Entry, type Source, type Target } from "../../deno_kv/entry.ts";
import { openFileSource } from "../../deno_kv/file_source.ts";
import { isServerUrl } from "../../deno_kv/location.ts";
import { KvConnectServerTransport } from "../../deno_kv/server_paths.ts";

/** Imports the Deno KV database in a SQLite file, or on the server at a URL. */
export async function importDatabase(
  invocation: Invocation<"dry-run", "database" | "skip">,
  location: string,
): Promise<ExitCode> {
  const { flags, context, output } = invocation;
  if (location === "-") {
    throw new UsageError("Cannot read a Deno KV database from standard input: Name its file");
  }
  const database = databaseOf(invocation);
  const isDry = flags.has("dry-run");
  const startedMs = performance.now();
  using stop = listenForStop(context);
  const { signal } = stop;
  await using cluster = new RemoteDatabase(openClusterTransport(invocation, database, { isDry }));
  await using forecast = isDry ? await ImportForecast.begin(invocation, signal) : null;
  await using client = openCommandClient(invocation, { isLong: true });
  const check = isDry ? null : await UndoCheck.begin(invocation, client);
  const target: Target = {
    store: (entries) =>
      isDry
        ? cluster.store(entries)
        : output.track(cluster.store(entries)).then(() => check?.onProgress()),
  };
  const tally = new FilteringAndCountingTarget(
    forecast?.whyNoCluster ? null : target,
    parseCountFlag(flags, "skip") ?? 0,
  );
  await using source: Source & (Disposable | AsyncDisposable) = isServerUrl(location)
    ? new RemoteDatabase(new KvConnectServerTransport(invocation, { url: location, signal }))
    : await openFileSource(location);
  try {
    await copy(source, { target: tally, stderr: context.stderr, signal });
  } catch (error) {
    throw errorWithCopyProgress(
      error,
      isDry ? describeDryStop(tally.past) : describeCountsAndHowToResume(tally, tally.past),
    );
  }
  const { stored, expired, firstKeys } = tally;
  const { queued = 0 } = source;
  const elapsedMs = Math.round(performance.now() - startedMs);
  const what = `${countWithNoun(stored, "key")} in database ${database}`;
  const summary = [
    isDry ? `would store ${what}` : `stored ${what} in ${describeMsAsSeconds(elapsedMs)}`,
    ...expired > 0 ? [`skipped ${countWithNoun(expired, "expired key")}`] : [],
    ...queued > 0 ? [`left ${countWithNoun(queued, "queue message")} behind`] : [],
  ].join("; ");
  await output.result({
    json: {
      [isDry ? "count" : "stored"]: stored,
      expired,
      queued,
      database,
      format: "deno-kv",
      elapsedMs,
      ...stored > 0 ? await check?.conclude() : {},
    },
    text: [...isDry ? firstKeys : [], summary].join("\n"),
  });
  if (forecast?.whyNoCluster) await output.note(forecast.whyNoCluster);
  if (isServerUrl(location) && !tally.hasExpiry) {
    await output.note("the server does not report expiry times; import its file to keep them");
  }
  return EXIT.ok;
}

/** Passes on the entries that are neither skipped nor expired, and counts them. */
class FilteringAndCountingTarget implements Target, ImportCounts {
  /** The number of entries that are stored, skipped or expired. */
  done = 0;
  /** The value for `--skip` that gets past a key that was refused. */
  past: number | undefined;
  stored = 0;
  unknown = 0;
  expired = 0;
  hasExpiry = false;
  readonly firstKeys: string[] = [];
  readonly #target: Target | null;
  readonly #skip: number;

  /** @param target Null for a dry run without a cluster. */
  constructor(target: Target | null, skip: number) {
    this.#target = target;
    this.#skip = skip;
  }

  /** Stores a batch. One that is refused is halved, until the key at fault is found. */
  async store(batch: readonly Entry[]): Promise<void> {
    const wanted = batch.slice(Math.max(0, this.#skip - this.done));
    const live = wanted.filter(({ expireAtMs }) => expireAtMs === 0 || expireAtMs > Date.now());
    try {
      if (live.length > 0) await this.#target?.store(live);
    } catch (error) {
      if (hasUnknownOutcome(error)) this.unknown += live.length;
      if (!isCausedByPair(error)) throw error;
      if (batch.length === 1) {
        this.past = this.done + 1;
        const message = `Cannot store ${describeKey(batch[0]!)}: ${reasonOf(error)}`;
        throw new CommandFailure(message, error as KvError);
      }
      await this.store(batch.slice(0, batch.length >> 1));
      return await this.store(batch.slice(batch.length >> 1));
    }
    this.done += batch.length;
    this.stored += live.length;
    this.expired += wanted.length - live.length;
    this.hasExpiry ||= batch.some(({ expireAtMs }) => expireAtMs > 0);
    this.firstKeys.push(...live.slice(0, KEYS_SHOWN - this.firstKeys.length).map(describeKey));
  }
}
