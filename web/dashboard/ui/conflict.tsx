// The notice that somebody else has changed what the user is editing.

import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";

/** Shows the other change as its children, with a button that allows Save to overwrite it. */
export function ConflictNotice({ subject, isDeleted, overrideLabel, onOverride, children }: {
  readonly subject: "key" | "role";
  readonly isDeleted: boolean;
  readonly overrideLabel: string;
  readonly onOverride: () => void;
  readonly children: ComponentChildren;
}): JSX.Element {
  const notice = useRef<HTMLDivElement>(null);
  // On a small screen, the fields push the notice out of the window.
  useEffect(() => void notice.current?.scrollIntoView({ block: "nearest" }), []);
  function override(): void {
    // The dialog removes the error of the last Save at an edit.
    notice.current!.dispatchEvent(new Event("input", { bubbles: true }));
    onOverride();
  }
  return (
    <div ref={notice} class="notice warning stack">
      <p role="alert">
        This {subject} was {isDeleted ? "deleted" : "changed"} while you were editing:
      </p>
      {children}
      <button type="button" onClick={override}>{overrideLabel}</button>
    </div>
  );
}
