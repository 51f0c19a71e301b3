// The dashboard's editor, on CodeMirror. The dashboard loads it at its first use.
//
// This package is outside the Deno workspace and has its own lock file, because every task downloads
// all packages in the workspace's lock file. The editor lives in a shadow root, where CodeMirror can
// add its styles despite the content security policy. It never changes text by itself, so it does not
// close brackets or format.

import {
  defaultKeymap,
  history,
  historyKeymap,
  insertNewlineKeepIndent,
} from "@codemirror/commands";
import { jsonLanguage } from "@codemirror/lang-json";
import { yamlLanguage } from "@codemirror/lang-yaml";
import { bracketMatching } from "@codemirror/language";
import {
  openSearchPanel,
  search,
  searchKeymap,
  SearchQuery,
  setSearchQuery,
} from "@codemirror/search";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import {
  EditorView,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  placeholder,
} from "@codemirror/view";
import type { CodeEditor, Content, EditorOptions } from "../dashboard/keys/code_editor.ts";
import { ERROR_LINE_EXTENSION, findSyntaxError, setErrorLineEffect } from "./mistakes.ts";
import { THEME } from "./theme.ts";

const LANGUAGES = { json: jsonLanguage, yaml: yamlLanguage, plain: [] } as const;

/** The pause in typing after which the text is checked. */
const SYNTAX_CHECK_DELAY_MS = 300;

const KEYMAP_EXTENSION = keymap.of([
  // CodeMirror's default command for Enter would also remove the white space around the cursor.
  { key: "Enter", run: insertNewlineKeepIndent, shift: insertNewlineKeepIndent },
  ...searchKeymap,
  ...historyKeymap,
  ...defaultKeymap,
]);

/**
 * Replaces a selection with the typed text, as CodeMirror does with pasted text. Left to itself,
 * Chromium would keep the colours of the selection in inline styles, which the content security
 * policy forbids.
 */
const REPLACE_SELECTION_HANDLER = EditorView.domEventHandlers({
  beforeinput({ inputType, data, cancelable }, view) {
    const isTyped = inputType === "insertText" && data !== null && cancelable;
    if (!isTyped || view.state.selection.main.empty) return false;
    const change = view.state.replaceSelection(data);
    view.dispatch(change, { userEvent: "input.type", scrollIntoView: true });
    return true;
  },
});

/**
 * Find and Replace, where a backslash is an escape only in "regexp" mode. CodeMirror's search panel
 * omits `literal` from its queries, so this extension follows each query with a copy that sets it.
 */
const FIND_AND_REPLACE_EXTENSION: Extension = [
  search({ top: true, literal: true }),
  EditorState.transactionExtender.of(({ effects }) => {
    const query = effects.findLast((effect) => effect.is(setSearchQuery))?.value;
    if (query === undefined) return null;
    const { test: _, ...fields } = query;
    return { effects: setSearchQuery.of(new SearchQuery({ ...fields, literal: !query.regexp })) };
  }),
];

/** Creates an empty editor that fills an element. */
export function createEditor(
  host: HTMLElement,
  { label, onInput, onChecked }: EditorOptions,
): CodeEditor {
  const parent = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const view = new EditorView({ parent, root: parent });
  const settings = new Compartment();
  let shown: Content | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;

  function checkSoon(): void {
    clearTimeout(timer);
    timer = setTimeout(() => {
      const mistake = findSyntaxError(view.state.doc, shown!.syntax);
      view.dispatch({ effects: setErrorLineEffect.of(mistake) });
      onChecked(mistake);
    }, SYNTAX_CHECK_DELAY_MS);
  }

  const fixed: Extension = [
    [
      lineNumbers(),
      highlightSpecialChars(),
      history(),
      bracketMatching(),
      FIND_AND_REPLACE_EXTENSION,
    ],
    [
      EditorView.lineWrapping,
      KEYMAP_EXTENSION,
      REPLACE_SELECTION_HANDLER,
      ERROR_LINE_EXTENSION,
      THEME,
    ],
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      if (!docChanged) return;
      shown = { ...shown!, text: state.doc.toString() };
      onInput(shown.text);
      checkSoon();
    }),
  ];

  return {
    show(content) {
      const chosen = [LANGUAGES[content.syntax], placeholder(content.placeholder)];
      if (content.text !== shown?.text) {
        const extensions = [fixed, settings.of(chosen)];
        view.setState(EditorState.create({ doc: content.text, extensions }));
      } else if (content.syntax !== shown.syntax || content.placeholder !== shown.placeholder) {
        view.dispatch({ effects: settings.reconfigure(chosen) });
      } else return;
      shown = content;
      checkSoon();
    },
    focus(line) {
      view.focus();
      if (line === undefined) return;
      const { doc } = view.state;
      const anchor = doc.line(Math.min(line, doc.lines)).from;
      view.dispatch({
        selection: { anchor },
        effects: EditorView.scrollIntoView(anchor, { y: "center" }),
      });
    },
    check: () => findSyntaxError(view.state.doc, shown!.syntax),
    openSearch: () => void openSearchPanel(view),
    destroy() {
      clearTimeout(timer);
      view.destroy();
    },
  };
}
