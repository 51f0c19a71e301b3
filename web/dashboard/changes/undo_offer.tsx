// Offers to undo a bulk change only while the history still has the old values.

import type { ComponentChildren, JSX } from "preact";
import { useSession } from "../session.ts";

/**
 * Shows its children, which offer an undo, if the history is known to reach back to the revision `to`
 * after a change that ended at the revision `until`. Otherwise it says that the undo is, or may be,
 * impossible.
 */
export function IfUndoAvailable(
  { to, until, children }: {
    readonly to: number;
    readonly until: number;
    readonly children: ComponentChildren;
  },
): JSX.Element {
  const { revision, compactRevision, history } = useSession().node;
  if (compactRevision > to) {
    return <>The history has not kept this change: only an earlier backup has the old values.</>;
  }
  const isKept = revision >= until && history?.isOverLimit === false;
  return isKept ? <>{children}</> : <>It is not known yet whether the history keeps this change.</>;
}
