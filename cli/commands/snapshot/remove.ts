// `raftkv snapshot remove`: deletes the backups and the log of a store or a history that has ended.

import {
  type History,
  LOST_HISTORY_MARKER_SUFFIX,
  type TargetListing,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { confirm } from "../../terminal/confirm.ts";
import { withProgress } from "../../terminal/progress.ts";
import { fileOperationFailure } from "./backup_file.ts";
import { readTarget, selectStore, type TargetContents } from "./backup_target.ts";

type Files = Pick<TargetListing, "backups" | "pieces">;

/** A day of writes leaves 17,000 pieces, and a bucket takes one request for each. */
const PARALLEL_DELETIONS = 16;

/** Deletes the files of one store, after the user has agreed. */
export async function remove(
  invocation: Invocation<"force" | "yes", "store">,
  given?: string,
): Promise<ExitCode> {
  const { context, flags, output } = invocation;
  const name = flags.get("store");
  if (name === undefined) {
    throw new UsageError("Missing --store: Choose one from raftkv snapshot list");
  }
  const contents = await readTarget(invocation, given);
  const { backups, pieces } = await selectFiles(contents, name);
  if (!flags.has("force")) checkIsSuperseded(name, { chosen: { backups, pieces }, all: contents });
  const log = pieces.length === 0 ? "" : ` and ${countWithNoun(pieces.length, "log piece")}`;
  const what = `${countWithNoun(backups.length, "backup")}${log} of the store ${name}`;
  const revision = [...backups, ...pieces].reduce((most, each) => Math.max(most, each.revision), 0);
  const explanation = `This deletes ${what} from ${contents.target.location}, up to revision ` +
    `${revision}. It cannot be undone.`;
  await confirm(invocation, { explanation, refusal: "Nothing was deleted" });
  // A marker goes last, so that an interruption leaves no lost backup unmarked.
  const steps = [
    pieces.map(({ path }) => path).reverse(),
    backups.map(({ path }) => path),
    backups.flatMap((each) => each.isOfLostHistory ? each.path + LOST_HISTORY_MARKER_SUFFIX : []),
  ];
  const removed = steps.flat();
  await withProgress(
    context.stderr,
    { unit: "files", total: removed.length },
    async (onProgress) => {
      let count = 0;
      for (const paths of steps) {
        while (paths.length > 0) {
          await Promise.all(
            paths.splice(0, PARALLEL_DELETIONS).map((path) =>
              contents.target.remove(path).then(() => onProgress(++count), (error) => {
                throw fileOperationFailure(error, `Cannot delete "${path}"`);
              })
            ),
          );
        }
      }
    },
  );
  await output.result({ json: { store: name, removed }, text: `deleted ${what}` });
  return EXIT.ok;
}

/** Returns the files that a name stands for, less those that another history of the store needs. */
async function selectFiles(contents: TargetContents, name: string): Promise<Files> {
  const { histories: chosen, stores } = await selectStore(contents, name);
  const others = contents.histories.filter((each) => !chosen.some((it) => it.name === each.name));
  const paths = pathsOf(chosen).difference(pathsOf(others));
  for (const { path, error } of chosen[0]?.unreadable ?? []) {
    if (name.startsWith("unknown-") || !name.includes(".")) paths.add(path);
    // Without the header of a backup, it is unknown which pieces its history needs.
    else if (!(error instanceof BackupDamagedError)) {
      throw fileOperationFailure(error, `Cannot delete ${name}`);
    }
  }
  const isChosen = ({ path }: { readonly path: string }) => paths.has(path);
  return {
    // The markers say which backups are lost, also among those whose headers are corrupt.
    backups: name.endsWith(".lost") ? stores[0]!.backups : contents.backups.filter(isChosen),
    pieces: contents.pieces.filter(isChosen),
  };
}

function pathsOf(histories: readonly History[]): Set<string> {
  return new Set(histories.flatMap((each) => [...each.bases, ...each.pieces]).map((it) => it.path));
}

/**
 * Checks that a later backup or piece remains, which shows that the chosen ones are no longer in use.
 *
 * @throws {CommandFailure} if none does
 */
function checkIsSuperseded(
  name: string,
  { chosen, all }: { readonly chosen: Files; readonly all: Files },
): void {
  const timed = ({ backups, pieces }: Files, roundingMs: number) => [
    ...backups.map(({ path, takenAtMs }) => ({ path, timeMs: takenAtMs + roundingMs })),
    ...pieces,
  ];
  const paths = new Set(timed(chosen, 0).map(({ path }) => path));
  const endMs = timed(chosen, 0).reduce((most, { timeMs }) => Math.max(most, timeMs), 0);
  // The name of a backup has only whole seconds.
  if (timed(all, 999).some(({ path, timeMs }) => !paths.has(path) && timeMs >= endMs)) return;
  const message = `Cannot delete the backups of ${name}: No other store has a later backup ` +
    "here, so this one may still run or be the one to restore; add --force if you are sure";
  throw new CommandFailure(message, { code: "latest_store" });
}
