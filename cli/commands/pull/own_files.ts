// The hidden files that a pull keeps in its folder for a while.

import { createHash } from "node:crypto";
import { lstatSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { syncDirectory } from "@raftkv/storage";

/** The staged files, and the mark of a pending reload. Pulls of other prefixes have other names. */
export class OwnFiles {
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
  sweep(folderName: string): void {
    const folder = join(this.#folder, folderName);
    try {
      for (const name of readdirSync(folder)) {
        if (name.startsWith(this.#stem) && name.endsWith(".tmp")) rmSync(join(folder, name));
      }
    } catch {
      // They are hidden, and do no harm.
    }
  }

  /** Whether the file system takes names that differ only in case for one. It writes a file to learn that. */
  ignoresCase(): boolean {
    const path = this.stagedPath("");
    Deno.openSync(path, { createNew: true, write: true }).close();
    try {
      return exists(path.replace(/tmp$/, "TMP"));
    } finally {
      Deno.removeSync(path);
    }
  }

  /** Whether files have changed since the command last succeeded, in this process or an earlier one. */
  get isReloadPending(): boolean {
    return exists(this.#mark);
  }

  /** Records durably that the command must run. */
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

  /** Records that the command has succeeded. */
  clearReload(): void {
    rmSync(this.#mark, { force: true });
  }
}

function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}
