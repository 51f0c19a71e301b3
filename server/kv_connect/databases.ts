// The parts of a node that serve Deno KV, which all its transports share.

import { AtomicWrites } from "./atomic_writes.ts";
import type { DatabaseServingNode } from "./call.ts";
import { Database } from "./database.ts";

/** The number of databases that a node keeps in its cache. */
const CACHED_DATABASES_MAX = 1_024;

/** The databases of Deno KV on one node. */
export interface Databases {
  readonly node: DatabaseServingNode;
  readonly writes: AtomicWrites;
  /** Finds a database by its name. Throws an `ApiError` if the name is not allowed. */
  readonly databaseOf: (name: string) => Database;
}

export function createDatabases(node: DatabaseServingNode): Databases {
  const { clusterId } = node.service;
  const cache = new Map<string, Database>();
  const databaseOf = (name: string) => {
    if (cache.size === CACHED_DATABASES_MAX) cache.clear();
    return cache.getOrInsertComputed(name, () => new Database(name, clusterId));
  };
  return { node, writes: new AtomicWrites(node), databaseOf };
}
