// The progress of a change of many keys.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { BulkOptions } from "@raftkv/client/bulk";
import { countWithNoun } from "../format.ts";

/**
 * Returns the options for a bulk operation, which abort it when the component unmounts, and an
 * element that shows its progress, such as "12 keys deleted so far".
 */
export function useBulkProgress(
  participle: string,
  noun = "key",
): { readonly options: BulkOptions; readonly progress: JSX.Element | null } {
  const [controller] = useState(() => new AbortController());
  const [keys, onProgress] = useState(0);
  useEffect(() => () => controller.abort(), []);
  return {
    options: { signal: controller.signal, onProgress },
    progress: keys === 0
      ? null
      : <p class="quiet">{countWithNoun(keys, noun)} {participle} so far.</p>,
  };
}
