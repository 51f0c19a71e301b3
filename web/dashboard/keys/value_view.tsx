// The value of a key, in a form that the reader chooses.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Entry } from "../api/store.ts";
import { formatInteger, truncateWithEllipsis } from "../format.ts";
import { RadioGroup } from "../ui/form.tsx";
import { LINE_BYTES, SHORT_LINE_BYTES } from "./hexdump.ts";
import {
  defaultDisplayFormat,
  formatValue,
  selectableFormatLabels,
  type ValueForm,
} from "./value.ts";

/** Maximum number of characters of a value to display. A browser takes seconds to lay out megabytes. */
export const SHOWN_LENGTH_MAX = 100_000;

/** Shows a value in a selectable format. A long value is truncated, and can be downloaded in full. */
export function ValueView(
  { name, entry }: { readonly name: string; readonly entry: Entry },
): JSX.Element {
  const usual = useMemo(() => defaultDisplayFormat(entry, name), [entry.modRevision]);
  const [chosen = usual, choose] = useState<ValueForm>();
  const form = chosen === "deno" ? usual : chosen;
  const lineBytes = useIsNarrow() ? SHORT_LINE_BYTES : LINE_BYTES;
  const text = useMemo(
    () => formatValue(entry, form, { lengthMax: SHOWN_LENGTH_MAX, lineBytes }),
    [entry.modRevision, form, lineBytes],
  );
  return (
    <>
      <RadioGroup
        legend="Show as"
        options={selectableFormatLabels(usual === "deno")}
        chosen={form}
        onChoose={choose}
      />
      <pre tabIndex={0} class={form}>{truncateWithEllipsis(text, SHOWN_LENGTH_MAX)}</pre>
      {text.length > SHOWN_LENGTH_MAX && (
        <p class="row">
          <span class="quiet">
            These are the first {formatInteger(SHOWN_LENGTH_MAX)} characters.
          </span>
          <button type="button" onClick={() => download(entry)}>Download the stored bytes</button>
        </p>
      )}
    </>
  );
}

/** Returns whether the window is as narrow as a phone, and updates when it is resized or rotated. */
function useIsNarrow(): boolean {
  const query = useMemo(() => matchMedia("(width < 44rem)"), []);
  const [isNarrow, setIsNarrow] = useState(query.matches);
  useEffect(() => {
    query.onchange = () => setIsNarrow(query.matches);
    return () => query.onchange = null;
  }, []);
  return isNarrow;
}

function download({ bytes }: Entry): void {
  const href = URL.createObjectURL(new Blob([bytes.slice()], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: "value" }).click();
  URL.revokeObjectURL(href);
}
