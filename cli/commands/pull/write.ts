// Applies the plan of a pull. It first does everything that is likely to fail, such as staging the
// new contents, and then renames the files into place.

import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { syncDirectory } from "@raftkv/storage";
import { CommandFailure, reasonOf } from "../../failures.ts";
import { EXIT } from "../../exit_code.ts";
import { formatNameList } from "../../terminal/names.ts";
import { printable } from "../../terminal/printable.ts";
import { contentOf } from "./file_content.ts";
import { ancestorFoldersOf } from "./file_name.ts";
import type { StagingAndMarkerFiles } from "./work_files.ts";
import type { PlannedFileWrite, PullPlan } from "./plan.ts";

/** The options of {@linkcode writePlan}. */
interface WritePlanOptions {
  readonly folder: string;
  readonly own: StagingAndMarkerFiles;
  /** Whether a reload command must run after the change. */
  readonly hasCommand: boolean;
  /** Aborts the staging of files. Once the renames have begun, it has no effect. */
  readonly signal: AbortSignal;
}

/**
 * Writes and deletes the files of a plan. It removes its staged files even if it fails.
 *
 * @throws {CommandFailure} with the exit code 3 if only some files may have changed
 */
export async function writePlan(plan: PullPlan, options: WritePlanOptions): Promise<void> {
  const { folder, own, hasCommand, signal } = options;
  const staged = new Map<string, string>();
  const prepare = async (action: string, name: string, work: () => Promise<void>) => {
    try {
      signal.throwIfAborted();
      await work();
    } catch (error) {
      const message = `Cannot ${action} "${join(folder, name)}": ${reasonOf(error)}`;
      throw new CommandFailure(`${printable(message)}; nothing was changed`, {
        code: WRITE_ERROR_CODE,
      });
    }
  };
  try {
    for (const write of plan.writes) {
      const path = own.stagedPath(write.nearestFolder);
      await prepare("write", write.name, () => writeStagedFile(write, { path, staged }));
    }
    for (const parent of new Set([...plan.deletions, ...plan.blockingPaths].map(parentOf))) {
      await prepare("delete in", parent, () => createAndRemoveProbeFile(own.stagedPath(parent)));
    }
    await prepare("write in", "", async () => void (hasCommand && await own.markReload()));
    await applyRenamesAndDeletions(plan, { folder, staged });
  } finally {
    for (const path of staged.values()) rmSync(path, { force: true });
  }
}

const WRITE_ERROR_CODE = "file_not_writable";

function parentOf(name: string): string {
  return ancestorFoldersOf(name).at(-1) ?? "";
}

async function writeStagedFile(
  write: PlannedFileWrite,
  { path, staged }: { readonly path: string; readonly staged: Map<string, string> },
): Promise<void> {
  const { old } = write;
  // Until it has the owner and the group of the old file, nobody else may open it.
  const mode = old === null ? 0o666 : 0o600;
  using file = await Deno.open(path, { createNew: true, write: true, mode });
  staged.set(write.name, path);
  const content = contentOf(write);
  for (let written = 0; written < content.length;) {
    written += await file.write(content.subarray(written));
  }
  if (old !== null && Deno.build.os !== "windows") await copyOwnerAndMode(old, path);
  await file.sync();
}

/** Gives a file the mode of another, and its owner and group as far as this user may. */
async function copyOwnerAndMode({ uid, gid, mode }: Deno.FileInfo, path: string): Promise<void> {
  const succeeds = (change: Promise<void>) => change.then(() => true, () => false);
  const hasOwner = await succeeds(Deno.chown(path, uid, gid));
  const hasGroup = hasOwner || await succeeds(Deno.chown(path, null, gid));
  const bits = (mode ?? 0o600) & (hasOwner ? 0o7777 : 0o777);
  if (!hasGroup && (bits >> 3 & 0o7) !== (bits & 0o7)) {
    throw new Error("This user may not give the new file the group of the old one");
  }
  await Deno.chmod(path, bits);
}

async function createAndRemoveProbeFile(path: string): Promise<void> {
  (await Deno.open(path, { createNew: true, write: true })).close();
  await Deno.remove(path);
}

/**
 * Renames and deletes all files in one synchronous step, so that the folder mixes two revisions
 * only briefly.
 */
async function applyRenamesAndDeletions(
  { blockingPaths, deletions }: PullPlan,
  { folder, staged }: { readonly folder: string; readonly staged: Map<string, string> },
): Promise<void> {
  const failures: { readonly path: string; readonly error: unknown }[] = [];
  const changed = new Set<string>();
  const change = (name: string, work: (path: string) => void) => {
    const path = join(folder, name);
    try {
      work(path);
      for (const parent of ancestorFoldersOf(name)) changed.add(parent);
    } catch (error) {
      failures.push({ path, error });
    }
  };
  const gone = new Set(blockingPaths);
  for (const name of blockingPaths) change(name, Deno.removeSync);
  // These parent folders need no sync of their own: each is deleted too, or is synced for a rename
  // below.
  changed.clear();
  for (const [name, source] of staged) {
    change(name, (path) => {
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.renameSync(source, path);
      staged.delete(name);
    });
  }
  // After a failure, delete nothing more: a file that kept its old content may still refer to those
  // files.
  const rest = failures.length > 0 ? [] : deletions.filter((name) => !gone.has(name));
  for (const name of rest) change(name, (path) => rmSync(path, { force: true }));
  for (const path of ["", ...changed].map((name) => join(folder, name))) {
    await syncDirectory(path).catch((error) => failures.push({ path, error }));
  }
  if (failures.length === 0) return;
  const causes = Array.from(
    Map.groupBy(failures, ({ error }) => describeOsError(error)),
    ([cause, some]) => `${formatNameList(some.map(({ path }) => path))}: ${cause}`,
  );
  const message = `Cannot change ${causes.join("; ")}; other files may have changed`;
  throw new CommandFailure(message, { code: WRITE_ERROR_CODE, exitCode: EXIT.unknown });
}

/** Returns the operating system's error message, without the call and the paths that Deno appends. */
function describeOsError(error: unknown): string {
  const cause = printable(reasonOf(error).replace(/(?<=\(os error \d+\)).*/s, ""));
  return (error as NodeJS.ErrnoException).code === "EBUSY"
    ? `${cause}: mount its folder instead of the file`
    : cause;
}
