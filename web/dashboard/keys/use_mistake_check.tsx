// The question before text with a syntax error is saved. The other formats refuse such a value.

import type { JSX, RefObject } from "preact";
import { useRef, useState } from "preact/hooks";
import type { FormFields } from "../ui/form.tsx";
import type { CodeEditor } from "./code_editor.ts";
import type { KeyEditorState } from "./unsaved.ts";
import type { Draft } from "./value.ts";

interface MistakeCheck {
  /** Must receive the editor of the value. */
  readonly editorRef: RefObject<CodeEditor | null>;
  /** The checkbox that accepts the mistake; null until `check` has refused this draft. */
  readonly confirmation: JSX.Element | null;
  /** Throws if the user has typed text with a mistake, and has not accepted it. */
  readonly check: (fields: FormFields) => void;
}

/** Guards the key editor against saving a mistake unnoticed. */
export function useMistakeCheck({ draft, source }: KeyEditorState): MistakeCheck {
  const editorRef = useRef<CodeEditor>(null);
  const [refused, setRefused] = useState<Draft | null>(null);
  return {
    editorRef,
    confirmation: refused !== draft ? null : (
      <label class="inline notice warning">
        <input type="checkbox" name="keepsMistake" />Save it as text, with the mistake
      </label>
    ),
    check({ keepsMistake }) {
      const mistake = draft.form === "text" && source.stored === null && editorRef.current?.check();
      if (!mistake || keepsMistake !== undefined) return;
      setRefused(draft);
      throw new Error(`Nothing was written: The value has a mistake in line ${mistake.line}`);
    },
  };
}
