// Exports a database of the cluster to a file or a server of Deno KV.

import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { listenForStop } from "../../stop_signal.ts";
import { countWithNoun, describeMsAsSeconds } from "../../parse/units.ts";
import { databaseOf, openClusterTransport, RemoteDatabase } from "../../deno_kv/remote_database.ts";
import { copy, errorWithCopyProgress } from "../../deno_kv/copy.ts";
import { describeKey, type Entry, type Target } from "../../deno_kv/entry.ts";
import { writeFileTarget } from "../../deno_kv/file_target.ts";
import { isServerUrl } from "../../deno_kv/location.ts";
import { KvConnectServerTransport } from "../../deno_kv/server_paths.ts";

/** The largest value of Deno KV. */
const VALUE_BYTES_MAX = 65_536;
const NOTHING_WRITTEN_MESSAGE = "nothing was written";

/** Exports a Deno KV database of the cluster to a new SQLite file, or to the server at a URL. */
export async function exportDatabase(
  invocation: Invocation<"stale", "database">,
  location: string,
): Promise<ExitCode> {
  const { flags, positionals, context, output } = invocation;
  if (positionals.length > 0 || flags.has("stale")) {
    throw new UsageError("Cannot use --deno-kv with a prefix or --stale: It exports a --database");
  }
  if (location === "" || location === "-") {
    throw new UsageError("Cannot read --deno-kv: Expected a file or a URL");
  }
  const database = databaseOf(invocation);
  const startedMs = performance.now();
  using stop = listenForStop(context);
  const { signal } = stop;
  await using source = new RemoteDatabase(openClusterTransport(invocation, database));
  const copyTo = (target: Target | null, stateAtFailure: string) =>
    copy(source, { target: sizeCheckingTarget(target), stderr: context.stderr, signal })
      .catch((error) => Promise.reject(errorWithCopyProgress(error, stateAtFailure)));
  let exported: number;
  if (isServerUrl(location)) {
    await using server = new RemoteDatabase(
      new KvConnectServerTransport(invocation, { url: location, signal }),
    );
    // A server cannot take writes back, so a first pass checks all values.
    await copyTo(null, NOTHING_WRITTEN_MESSAGE);
    const target: Target = { store: (entries) => output.track(server.store(entries)) };
    exported = await copyTo(target, "the export is incomplete");
  } else {
    exported = await writeFileTarget(location, (file) => copyTo(file, NOTHING_WRITTEN_MESSAGE));
  }
  const elapsedMs = Math.round(performance.now() - startedMs);
  await output.result({
    json: { exported, database, elapsedMs },
    text: `wrote ${countWithNoun(exported, "key")} of database ${database} to ${location} in ${
      describeMsAsSeconds(elapsedMs)
    }`,
  });
  if (exported === 0) await output.note(`database ${database} is empty; check --database`);
  return EXIT.ok;
}

function sizeCheckingTarget(target: Target | null): Target {
  return {
    store(entries) {
      entries.forEach(checkSize);
      return target?.store(entries);
    },
  };
}

function checkSize(entry: Entry): void {
  if (entry.value.length <= VALUE_BYTES_MAX) return;
  const reason = `Its value has ${entry.value.length} bytes, and Deno KV takes ${VALUE_BYTES_MAX}`;
  throw new CommandFailure(`Cannot export ${describeKey(entry)}: ${reason}`, {
    code: "value_too_large",
  });
}
