// The controls that show the keys as they were.

import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { HistoryPointField, HistoryPointForm } from "../changes/history_point.tsx";
import { formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { RevisionTime } from "../ui/time.tsx";

/**
 * The bar for viewing keys in the past: asks for a time or revision, and shows which one is
 * displayed.
 */
export function PastRevisionBar({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const { route, showAfresh } = useSession();
  const { revision, prefix } = route;
  // The button that opened this bar disappears, so focus the input. If a link to a revision opened
  // it, leave the focus on what the link points to.
  useLayoutEffect(() => {
    if (revision === undefined) document.querySelector<HTMLElement>("#past input")?.focus();
  }, []);
  return (
    <div id="past" class={`card ${revision ? "warning" : ""}`}>
      <HistoryPointForm
        class="row"
        onSubmit={async (_, resolveRevision) => {
          showAfresh({ ...route, revision: await resolveRevision("at") });
        }}
      >
        <HistoryPointField label="Keys as of" name="at" />
        <button type="submit">Show</button>
        <Slider />
      </HistoryPointForm>
      <p class="row">
        {revision !== undefined && (
          <>
            <b>The past, read-only</b>
            <span>revision {formatInteger(revision)}</span>
            <RevisionTime revision={revision} prefix={prefix} />
            <a href={hrefOf({ page: "changes", prefix, from: revision })}>Changes since</a>
          </>
        )}
        <a href={hrefOf({ ...route, revision: undefined })} onClick={onClose}>Back to now</a>
      </p>
    </div>
  );
}

/** A slider that selects one of the revisions that are still in the history. */
function Slider(): JSX.Element {
  const { route, node } = useSession();
  // The slider's value while the user is still dragging it.
  const [pending, setPending] = useState<string | null>(null);
  useLayoutEffect(() => setPending(null), [route.revision]);
  return (
    <input
      type="range"
      aria-label="Revision"
      min={Math.max(1, node.compactRevision)}
      max={node.revision}
      value={pending ?? route.revision ?? node.revision}
      onInput={({ currentTarget }) => setPending(currentTarget.value)}
      onChange={({ currentTarget: { valueAsNumber: revision } }) => {
        if (revision === route.revision) setPending(null);
        location.replace(hrefOf({ ...route, revision }));
      }}
    />
  );
}
