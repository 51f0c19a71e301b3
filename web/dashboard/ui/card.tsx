// A section of a page.

import type { ComponentChildren, JSX } from "preact";

/** Shows content under a title, with controls beside the title. */
export function Card({ id, title, controls, children }: {
  readonly id: string;
  readonly title: ComponentChildren;
  readonly controls?: ComponentChildren;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <section id={id} class="card">
      <div class="row head">
        <h2 tabIndex={-1}>{title}</h2>
        {controls}
      </div>
      {children}
    </section>
  );
}
