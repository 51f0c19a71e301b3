// Offers the undo of a change of many keys only while the history holds it.

import type { ComponentChildren, JSX } from "preact";
import { useSession } from "../session.ts";

/** Shows its children if a rollback can reach `to` from a change that ended at `until`. */
export function UndoOffer(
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
