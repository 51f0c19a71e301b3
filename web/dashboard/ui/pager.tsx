// The links below a page of a list.

import type { JSX } from "preact";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";

/** Links to the first page, to the one before `previous`, and to the one after `next`. */
export function Pager({ previous, next }: {
  readonly previous?: string | undefined;
  readonly next: string | null;
}): JSX.Element {
  const { route } = useSession();
  const first = { ...route, after: undefined, before: undefined };
  const isFirst = route.after === undefined && route.before === undefined;
  return (
    <div class="row end">
      {!isFirst && <a href={hrefOf(first)}>First page</a>}
      {previous !== undefined && <a href={hrefOf({ ...first, before: previous })}>Previous page</a>}
      {next !== null && <a href={hrefOf({ ...first, after: next })}>Next page</a>}
    </div>
  );
}
