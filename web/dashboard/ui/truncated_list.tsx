// A sample of the keys that a change affects.

import type { JSX } from "preact";
import { formatInteger } from "../format.ts";

const LISTED_KEYS_MAX = 20;

/** Lists the first `LISTED_KEYS_MAX` items, followed by "and N more". */
export function TruncatedList<T extends { readonly key: string }>(
  { items, children }: {
    readonly items: readonly T[];
    readonly children: (item: T) => JSX.Element;
  },
): JSX.Element {
  return (
    <ul class="sample" tabIndex={0} aria-label="Keys">
      {items.slice(0, LISTED_KEYS_MAX).map((item) => <li key={item.key}>{children(item)}</li>)}
      {items.length > LISTED_KEYS_MAX && (
        <li class="quiet">and {formatInteger(items.length - LISTED_KEYS_MAX)} more</li>
      )}
    </ul>
  );
}
