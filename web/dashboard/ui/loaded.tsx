// The three states of a query.

import type { ComponentChildren, JSX } from "preact";
import type { Query } from "./use_query.ts";

/** Shows the result of a query, its failure, or that it is loading. */
export function QueryResultView<T>({ query: { value, error }, children }: {
  readonly query: Query<T>;
  readonly children: (value: T) => ComponentChildren;
}): JSX.Element {
  return (
    <>
      {error && <p class="notice bad" role="alert">{error.message}</p>}
      {value === undefined ? !error && <p class="quiet">Loading…</p> : children(value)}
    </>
  );
}
