// The temporary hidden files that `raftkv pull` creates in its folder.

import { createHash } from "node:crypto";
import { lstatSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { syncDirectory } from "@raftkv/storage";

/**
 * The hidden files of a pull: new contents that are staged before a rename, and a marker file that
 * says that the reload command still has to run. Their names include a hash of the prefix, so that
 * pulls of different prefixes do not collide.
 */
export class StagingAndMarkerFiles {
  readonly #folder: string;
  readonly #stem: string;
  readonly #mark: string;

  constructor({ folder, prefix }: { readonly folder: string; readonly prefix: string }) {
    this.#folder = folder;
    this.#stem = `.raftkv-${createHash("sha256").update(prefix).digest("hex").slice(0, 8)}-`;
    this.#mark = join(folder, `${this.#stem}reload`);
  }

  /** Returns a new path for a staged file in a folder of the target. */
  stagedPath(folderName: string): string {
    return join(this.#folder, folderName, `${this.#stem}${crypto.randomUUID()}.tmp`);
  }

  /** Removes the staged files that a killed pull has left in a folder of the target, if it can. */
  removeStaleStagedFiles(folderName: string): void {
    const folder = join(this.#folder, folderName);
    try {
      for (const name of readdirSync(folder)) {
        if (name.startsWith(this.#stem) && name.endsWith(".tmp")) rmSync(join(folder, name));
      }
    } catch {
      // They are hidden, and do no harm.
    }
  }

  /** Whether the file system is case-insensitive. It writes a temporary file to find out. */
  ignoresCase(): boolean {
    const path = this.stagedPath("");
    Deno.openSync(path, { createNew: true, write: true }).close();
    try {
      return exists(path.replace(/tmp$/, "TMP"));
    } finally {
      Deno.removeSync(path);
    }
  }

  /**
   * Whether the marker file exists: files have changed since the reload command last succeeded, in
   * this process or an earlier one.
   */
  get isReloadPending(): boolean {
    return exists(this.#mark);
  }

  /** Durably creates the marker file, which says that the reload command must run. */
  async markReload(): Promise<void> {
    if (this.isReloadPending) return;
    try {
      (await Deno.open(this.#mark, { createNew: true, write: true })).close();
    } catch (error) {
      // Another pull may have been faster.
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    }
    await syncDirectory(this.#folder);
  }

  /** Removes the marker file, after the reload command has succeeded. */
  clearReload(): void {
    rmSync(this.#mark, { force: true });
  }
}

function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}
