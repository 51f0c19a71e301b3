// Icons as paths, since a font may lack a symbol.

import type { JSX } from "preact";

const CIRCLE_SVG_PATH = "M2 12a10 10 0 1 0 20 0 10 10 0 1 0-20 0";
const SVG_PATH_BY_ICON = {
  good: `${CIRCLE_SVG_PATH}m5.5 0 3 3.5 6-7`,
  warning: "M12 3 2 21h20zm0 7v4m0 3.4v.1",
  bad: `${CIRCLE_SVG_PATH}m6.5-3.5 7 7m0-7-7 7`,
  leader: "M4 19 2 7l6 4 4-7 4 7 6-4-2 12z",
  folder: "M2 5h8l2 3h10v12H2z",
  key: "M5 3h9l5 5v13H5zm4 9h6m-6 4h6",
} as const;

type IconName = keyof typeof SVG_PATH_BY_ICON;

/** Shows an icon. Screen readers skip it, so the text beside it must convey the same meaning. */
export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class={`icon ${name}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={SVG_PATH_BY_ICON[name]} />
    </svg>
  );
}
