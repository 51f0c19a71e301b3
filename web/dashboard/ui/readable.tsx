// Shows the prefixes that a token may read, in place of content that it may not.

import type { ComponentChildren } from "preact";
import { nameOfPrefix } from "../keys/names.ts";
import { isUnderAnyPrefix, permittedPrefixesWithin } from "../permissions.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Icon } from "./icon.tsx";

/**
 * Shows its children if the user may read the prefix in the URL, and otherwise links to the readable
 * prefixes.
 */
export function IfPrefixReadable(
  { children }: { readonly children: ComponentChildren },
): ComponentChildren {
  const { route, node: { permissions: { read } } } = useSession();
  if (isUnderAnyPrefix(read, route.prefix ?? "")) return children;
  return (
    <>
      <p class="quiet">Your token may read {read.length === 0 ? "no keys." : "these prefixes:"}</p>
      <ul class="list">
        {permittedPrefixesWithin(read, "").map((prefix) => (
          <li key={prefix}>
            <a href={hrefOf({ ...route, prefix })}>
              <Icon name="folder" />
              <code>{nameOfPrefix(prefix)}</code>
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
