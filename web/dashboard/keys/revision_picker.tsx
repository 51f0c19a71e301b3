/**
 * The control that moves the view through the revisions that the store keeps.
 *
 * @module
 */

import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";

/** Shows the revision of the view as a slider and as a number. */
export function RevisionPicker(): JSX.Element {
  const { route, node } = useSession();
  const { revision, prefix } = route;
  // The input of a user who still drags or types.
  const [pending, setPending] = useState<string | null>(null);
  useLayoutEffect(() => setPending(null), [revision]);
  const min = Math.max(1, node.compactRevision);
  const field = {
    min,
    max: node.revision,
    value: pending ?? revision ?? node.revision,
    onInput: ({ target }: Event) => setPending((target as HTMLInputElement).value),
    onChange: ({ target }: Event) => {
      const wanted = Math.max(min, Math.round((target as HTMLInputElement).valueAsNumber));
      const next = wanted < node.revision ? wanted : undefined;
      if (next === revision) setPending(null);
      location.replace(hrefOf({ ...route, revision: next }));
    },
  };
  return (
    <div id="revision" class={`card ${revision ? "warning" : ""}`}>
      <label class="inline">
        Revision <input type="number" {...field} />
      </label>
      <input type="range" aria-label="Go back in time" {...field} />
      {revision === undefined
        ? <p class="row end quiet">The present. Drag to see the past.</p>
        : (
          <p class="row end">
            <b>The past, read-only</b>
            <a href={hrefOf({ page: "changes", prefix, from: revision })}>Changes since</a>
            <a href={hrefOf({ ...route, revision: undefined })}>Back to now</a>
          </p>
        )}
    </div>
  );
}
