// The limits of `pull --delete`: the folder that it refuses, the files that it spares, and the store
// that it does not trust.

import { existsSync } from "node:fs";
import { dirname, relative, resolve, sep } from "node:path";
import type { Client, MirrorState } from "@raftkv/client";
import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity/internal";
import type { Invocation } from "../../command.ts";
import { credentialPathsOf } from "../../connect/credentials.ts";
import { matcherOf } from "../../sources/exclusion.ts";
import { realPathOrNull } from "../../sources/folder.ts";
import { REVISION_LEAP } from "../snapshot/new_cluster.ts";
import type { Target } from "./plan.ts";

/** Whether a path leads to the root of the file system. */
export function isRoot(folder: string): boolean {
  const real = realPathOrNull(resolve(folder));
  return real !== null && dirname(real) === real;
}

/** Returns the test for the credentials of a command, and for what `--exclude` names by a full path. */
export function sparedBy(
  invocation: Invocation<never, "exclude">,
  folder: string,
): Target["isSpared"] {
  const root = resolve(folder);
  // On Windows a path may have either slash, and any case.
  const patterns = invocation.flags.all("exclude").map((each) => each.replaceAll(sep, "/"))
    .filter((each) =>
      each[root.length] === "/" && relative(root, each.slice(0, root.length)) === ""
    );
  const isNamed = matcherOf(patterns.map((each) => each.slice(root.length)));
  const paths = credentialPathsOf(invocation).concat(invocation.context.env("DENO_CERT") ?? []);
  return (name, found) => isNamed(name) || paths.some((path) => leadsTo(path, found));
}

/** Looks anew each time, since a credential may be renewed while a watcher runs. */
function leadsTo(path: string, file: Deno.FileInfo): boolean {
  if (!existsSync(path)) return false;
  const { dev, ino } = Deno.statSync(path);
  return dev === file.dev && ino === file.ino;
}

/** The stores from which the states of a watcher have come. */
export class Lineage {
  readonly #client: Pick<Client, "health">;
  #store: StoreIdentity = {};
  #last: Pick<MirrorState, "revision"> = { revision: 0 };

  constructor(client: Pick<Client, "health">) {
    this.#client = client;
  }

  /**
   * Whether a store that began empty has replaced that of the last state.
   *
   * @throws {KvError} if no node names its store
   */
  async breaksAt(state: Pick<MirrorState, "revision">, signal: AbortSignal): Promise<boolean> {
    // The retry of a command must not need a node.
    if (state === this.#last) return false;
    const store = await this.#client.health({ signal });
    // The store of an earlier release has no id.
    const isReplaced = isOtherStore(this.#store, store) || state.revision < this.#last.revision;
    this.#store = { ...this.#store, ...store };
    this.#last = state;
    // A restore or a recovery begins beyond the leap.
    return isReplaced && state.revision < REVISION_LEAP;
  }
}
