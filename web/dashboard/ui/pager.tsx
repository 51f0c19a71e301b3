/**
 * The links below a page of a list.
 *
 * @module
 */

import type { JSX } from "preact";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";

/** Links to the first page, and to the one after `next`. */
export function Pager({ next }: { readonly next: string | null }): JSX.Element {
  const { route } = useSession();
  return (
    <div class="row end">
      {route.after !== undefined && <a href={hrefOf({ ...route, after: undefined })}>First page</a>}
      {next !== null && <a href={hrefOf({ ...route, after: next })}>Next page</a>}
    </div>
  );
}
