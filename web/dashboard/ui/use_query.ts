// Loads what a component shows, and keeps it current.

import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";
import { SessionContext, useSession } from "../session.ts";

/** The state of a query. Both fields are absent during its first load. */
export interface Query<T> {
  /** The last successful result. It is kept if a later load fails. */
  readonly value?: T | undefined;
  /** The failure of the last load. */
  readonly error?: Error;
}

/** The values whose change makes `useQuery` load again. */
interface QueryInputs {
  /** Identifies what is loaded. When it changes, the old result is dropped at once. */
  readonly key?: readonly unknown[];
  /** When this changes, the query reloads, and the old result stays until the new one arrives. */
  readonly version?: unknown;
}

/**
 * Runs `load` when an input changes, and after `showAfresh`. At most one load runs at a time, however
 * slow the node is.
 */
export function useQuery<T>(
  load: (previous?: T) => Promise<T>,
  { key = [], version }: QueryInputs,
): Query<T> {
  const refreshCount = useContext(SessionContext)?.refreshCount;
  const subject = JSON.stringify(key);
  const [loaded, setLoaded] = useState<
    Query<T> & { subject?: string; version?: unknown; refreshCount?: number | undefined }
  >({});
  const isLoading = useRef(false);
  const query = loaded.subject === subject ? loaded : {};
  useLayoutEffect(() => {
    const isCurrent = loaded.version === version && loaded.refreshCount === refreshCount;
    if (isLoading.current || (query === loaded && isCurrent)) return;
    isLoading.current = true;
    load(query.value).then((value) => ({ value }), (error) => ({ value: query.value, error }))
      .then((result) => {
        isLoading.current = false;
        setLoaded({ ...result, subject, version, refreshCount });
      });
  });
  return query;
}

/**
 * Like `useQuery`, for data of the store. Without a `revision`, it reloads whenever the store
 * changes, and retries after a failure.
 */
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
