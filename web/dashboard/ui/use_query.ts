// Loads what a component shows, and keeps it current.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useSession } from "../session.ts";

/** The state of a query. Both fields are absent during its first load. */
export interface Query<T> {
  /** The last result. It outlasts a failure. */
  readonly value?: T | undefined;
  /** The failure of the last load. */
  readonly error?: Error;
}

/** The inputs of a query. */
export interface QueryInputs {
  /** The subject of the query. With another one the old result is dropped. */
  readonly key?: readonly unknown[];
  /** With another version the old result stays until the new one arrives. */
  readonly version?: unknown;
}

/** Runs `load` when an input changes. At most one load runs at a time, however slow the node is. */
export function useQuery<T>(
  load: (previous?: T) => Promise<T>,
  { key = [], version }: QueryInputs,
): Query<T> {
  const subject = JSON.stringify(key);
  const [loaded, setLoaded] = useState<Query<T> & { subject?: string; version?: unknown }>({});
  const isLoading = useRef(false);
  const query = loaded.subject === subject ? loaded : {};
  useLayoutEffect(() => {
    if (isLoading.current || (query === loaded && loaded.version === version)) return;
    isLoading.current = true;
    load(query.value).then((value) => ({ value }), (error) => ({ value: query.value, error }))
      .then((result) => {
        isLoading.current = false;
        setLoaded({ ...result, subject, version });
      });
  });
  return query;
}

/** Runs a query of the store. One without a revision follows the store, and retries failures. */
export function useStoreQuery<T>(
  load: (previous?: T) => Promise<T>,
  { key, revision }: { readonly key: readonly unknown[]; readonly revision?: number | undefined },
): Query<T> {
  const { node, tick } = useSession();
  const failedAt = useRef(0);
  const version = revision ?? `${node.revision} ${node.compactRevision} ${failedAt.current}`;
  const query = useQuery(load, { key: [...key, revision], version });
  if (query.error !== undefined) failedAt.current = tick;
  return query;
}
