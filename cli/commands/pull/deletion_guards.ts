// Safety checks of `pull --delete`. It refuses the root directory, never deletes the command's
// credentials, and stops deleting if an empty store has replaced the old one.

import { existsSync } from "node:fs";
import { dirname, relative, resolve, sep } from "node:path";
import type { Client, MirrorState } from "@raftkv/client";
import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity";
import type { Invocation } from "../../command.ts";
import { credentialPathsOf } from "../../connect/credentials.ts";
import { createExcludeMatcher } from "../../sources/exclusion.ts";
import { realPathOrNull } from "../../sources/folder.ts";
import { REVISION_LEAP } from "@raftkv/core/kv";
import type { TargetFolder } from "./plan.ts";

/** Whether a path leads to the root of the file system. */
export function isFileSystemRoot(folder: string): boolean {
  const real = realPathOrNull(resolve(folder));
  return real !== null && dirname(real) === real;
}

/**
 * Returns a predicate for the files that `--delete` must keep: the command's own token and
 * certificate files, and those that `--exclude` names by an absolute path.
 */
export function protectedFileMatcher(
  invocation: Invocation<never, "exclude">,
  folder: string,
): TargetFolder["isProtected"] {
  const root = resolve(folder);
  // On Windows a path may have either slash, and any case.
  const patterns = invocation.flags.all("exclude").map((each) => each.replaceAll(sep, "/"))
    .filter((each) =>
      each[root.length] === "/" && relative(root, each.slice(0, root.length)) === ""
    );
  const isNamed = createExcludeMatcher(patterns.map((each) => each.slice(root.length)));
  const paths = credentialPathsOf(invocation).concat(invocation.context.env("DENO_CERT") ?? []);
  return (name, found) => isNamed(name) || paths.some((path) => isSameFile(path, found));
}

/**
 * Whether `path` refers to `file`. It is not cached, because a credential may be renewed during
 * `pull --watch`.
 */
function isSameFile(path: string, file: Deno.FileInfo): boolean {
  if (!existsSync(path)) return false;
  const { dev, ino } = Deno.statSync(path);
  return dev === file.dev && ino === file.ino;
}

/**
 * Tracks which store `pull --watch` reads from, to detect that the store was replaced by one that
 * began empty.
 */
export class StoreReplacementDetector {
  readonly #client: Pick<Client, "health">;
  #store: StoreIdentity = {};
  #last: Pick<MirrorState, "revision"> = { revision: 0 };

  constructor(client: Pick<Client, "health">) {
    this.#client = client;
  }

  /**
   * Whether `state` comes from a store that began empty and has replaced the store of the previous
   * state.
   *
   * @throws {KvError} if no node responds
   */
  async isReplacedAt(state: Pick<MirrorState, "revision">, signal: AbortSignal): Promise<boolean> {
    // A retry of the reload command has the same state, and must work without a reachable node.
    if (state === this.#last) return false;
    const store = await this.#client.health({ signal });
    // A new store gets its id only after it has begun to serve, so compare the revisions too.
    const isReplaced = isOtherStore(this.#store, store) || state.revision < this.#last.revision;
    this.#store = { ...this.#store, ...store };
    this.#last = state;
    // A restored or recovered store has a revision of at least `REVISION_LEAP`.
    return isReplaced && state.revision < REVISION_LEAP;
  }
}
