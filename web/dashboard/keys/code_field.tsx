// The field for a value. It loads the editor at its first use.

import type { JSX, RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { CodeEditor, Content, EditorModule, SyntaxErrorInfo } from "./code_editor.ts";

let editorModulePromise: Promise<EditorModule> | null = null;
let editorLoadFailureCount = 0;

/** Shows a code editor for a text, and its first syntax error above it. */
export function CodeField({ label, takesFocus, editorRef, onInput, ...content }: Content & {
  readonly label: string;
  readonly takesFocus: boolean;
  /** Receives the editor once it has loaded. */
  readonly editorRef: RefObject<CodeEditor | null>;
  readonly onInput: (text: string) => void;
}): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const listener = useRef(onInput);
  listener.current = onInput;
  const [editor, setEditor] = useState<CodeEditor | null>(null);
  const [mistake, onChecked] = useState<SyntaxErrorInfo | null>(null);
  const [hasFailed, setFailed] = useState(false);

  function open({ createEditor }: EditorModule): void {
    if (host.current === null) return;
    const onInput = (text: string) => {
      listener.current(text);
      // The dialog detects edits by the `input` event, which CodeMirror does not fire for many
      // changes.
      host.current!.dispatchEvent(new Event("input", { bubbles: true }));
    };
    setEditor(createEditor(host.current, { label, onInput, onChecked }));
  }

  function load(): void {
    setFailed(false);
    loadEditor().then(open, () => setFailed(true));
  }

  useEffect(load, []);
  useLayoutEffect(() => editor?.show(content));
  useLayoutEffect(() => {
    editorRef.current = editor;
    if (takesFocus) editor?.focus();
    return () => editor?.destroy();
  }, [editor]);
  return (
    <div class="code-field">
      <div class="row">
        <span>{label}</span>
        <span role="status">
          {mistake && (
            <button type="button" class="bad" onClick={() => editor?.focus(mistake.line)}>
              Line {mistake.line}: {mistake.message}
            </button>
          )}
        </span>
        {editor && <button type="button" onClick={editor.openSearch}>Find</button>}
      </div>
      {hasFailed && (
        <p class="notice bad" role="alert">
          Cannot load the editor from the node.{" "}
          <button type="button" onClick={load}>Try again</button>
        </p>
      )}
      <section ref={host} />
    </div>
  );
}

function loadEditor(): Promise<EditorModule> {
  // Browsers cache a failed import, so each retry needs a different URL.
  const name = editorLoadFailureCount === 0
    ? "editor.js"
    : `editor.js?attempt=${editorLoadFailureCount}`;
  return editorModulePromise ??= import(new URL(name, import.meta.url).href).catch((error) => {
    editorLoadFailureCount++;
    editorModulePromise = null;
    throw error;
  });
}
