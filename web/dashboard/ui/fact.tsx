// An item of a description list.

import type { ComponentChildren, JSX } from "preact";

/** Shows a value under its name, and a note below it. */
export function LabeledValue({ name, note, children }: {
  readonly name: string;
  readonly note?: ComponentChildren;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}{note && <small>{note}</small>}</dd>
    </div>
  );
}
