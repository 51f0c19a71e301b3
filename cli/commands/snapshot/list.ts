// `raftkv snapshot list`: lists the stores in a target, with their moments and their backups.

import { storeToRestoreIfOnlyOne } from "@raftkv/core/identity";
import {
  BackupKeyError,
  type History,
  planRestore,
  spansOf,
  type StoreBackups,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { reasonOf } from "../../failures.ts";
import { textTable } from "../../terminal/table.ts";
import { fileOperationFailure } from "./backup_file.ts";
import {
  allCorruptFailure,
  describeStores,
  formatBackupTime,
  IntactBackupFinder,
  readTarget,
  selectStore,
  severalStoresFailure,
  type TargetContents,
} from "./backup_target.ts";

/** Prints the moments and the backups of each store; with `--latest`, only the path of one backup. */
export async function list(
  invocation: Invocation<"latest", "store">,
  given?: string,
): Promise<ExitCode> {
  const { flags } = invocation;
  const all = await readTarget(invocation, given);
  const name = flags.get("store");
  const contents = name === undefined ? all : await selectStore(all, name);
  await (flags.has("latest") ? printLatest : printAll)(invocation, contents);
  return EXIT.ok;
}

async function printLatest(
  invocation: Invocation,
  { target: { location }, stores, pieces }: TargetContents,
): Promise<void> {
  if (stores.length === 0) throw allCorruptFailure(location);
  const store = storeToRestoreIfOnlyOne(stores);
  if (store === null) throw severalStoresFailure(location, stores);
  const checker = new IntactBackupFinder(invocation);
  const backup = await checker.firstIntact(store.backups.toReversed());
  if (backup === null) throw allCorruptFailure(location);
  await invocation.output.result({
    json: { ...backup, damaged: checker.damaged },
    text: backup.path,
  });
  if (
    pieces.some(({ storeId, revision }) => storeId === store.name && revision > backup.revision)
  ) {
    await invocation.output.note(
      `the log has later writes than this file; RAFTKV_RESTORE=${store.name} restores them too`,
    );
  }
}

async function printAll(
  { output }: Invocation,
  { target, stores, histories }: TargetContents,
): Promise<void> {
  const surveys = histories.map(surveyHistory);
  const moments = surveys.flatMap((each) => each.moments);
  const problems = surveys.flatMap((each) => each.problems);
  const refusal = problems.find((error) => !(error instanceof BackupDamagedError));
  if (target.isRemote && moments.length === 0 && refusal !== undefined) {
    throw fileOperationFailure(refusal, `Cannot read "${target.location}"`);
  }
  const backups = stores.flatMap((store) => store.backups).map((backup) => ({
    ...backup,
    moments: surveys.filter(({ bases }) => bases.some(({ path }) => path === backup.path))
      .flatMap((each) => each.moments),
  }));
  const momentRows = surveys.flatMap(({ name, moments }) =>
    moments.length === 0
      ? [[name, "none"]]
      : moments.map(({ from, to, revision }) => [name, from, to, `${revision}`])
  );
  const rows = backups.map((each) => [formatBackupTime(each), `${each.revision}`, each.path]);
  await output.result({
    json: backups,
    text: `${await textTable(["STORE", "FROM", "TO", "REVISION"], momentRows)}\n\n` +
      await textTable(["TAKEN", "REVISION", "FILE"], rows),
  });
  await output.warn([...new Set(problems.map(reasonOf))]);
  if (moments.length > 0 || stores.length > 1) await output.note(describeChoice(stores, histories));
}

/**
 * Returns the moments of a history, and the errors that keep others from being restored. It finds what
 * names and headers show: only a replay reads all bytes.
 */
function surveyHistory(history: History) {
  const pieces = history.pieces.filter((piece) => !piece.isIncomplete && piece.key !== "unknown");
  const problems = history.unreadable.map(({ error }) => error);
  // The first piece that cannot be read stands for the others.
  const unread = history.pieces.find((piece, at) => piece !== pieces[at]);
  if (unread?.isIncomplete) {
    const reason = "One of its objects is missing";
    problems.push(new BackupDamagedError({ file: unread.path, offsetBytes: 0, reason }));
  } else if (unread) problems.push(new BackupKeyError(unread.path));
  try {
    planRestore(history, null);
  } catch (error) {
    problems.push(error);
  }
  const moments = spansOf({ ...history, pieces }).map(({ fromMs, toMs, revision }) => ({
    store: history.name,
    from: new Date(fromMs).toISOString(),
    to: new Date(toMs).toISOString(),
    revision,
  }));
  return { ...history, moments, problems };
}

function describeChoice(stores: readonly StoreBackups[], histories: readonly History[]): string {
  const name = histories.length === 1 ? histories[0]!.name : "STORE";
  const how = `to restore, start all members with RAFTKV_RESTORE=${name}, or ${name}@MOMENT`;
  return stores.length < 2 ? how : `${how}\nthese are the backups of ${stores.length} stores, in ` +
    `this order; choose one with --store\n${describeStores(stores)}`;
}
