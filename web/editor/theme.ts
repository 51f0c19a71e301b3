// The look of the editor. The variables are the dashboard's, and follow its light and dark colours.

import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import type { Extension } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";

const translucentColour = (colour: string, percent: number) =>
  `color-mix(in srgb, ${colour} ${percent}%, transparent)`;
const RED = "light-dark(#b42318, #ff9d94)";

const FORM_CONTROL_STYLE = {
  padding: ".25rem .6rem",
  border: "1px solid var(--edge)",
  borderRadius: "6px",
  background: "var(--card)",
  color: "var(--ink)",
  font: "inherit",
};

/** The CodeMirror extension with the editor's styles and syntax colours. */
export const THEME: Extension = [
  EditorView.theme({
    "&": { position: "absolute !important", inset: 0 },
    "&.cm-focused": { outline: "none" },
    ".cm-scroller": { fontFamily: "ui-monospace, Menlo, Consolas, monospace", overflow: "auto" },
    ".cm-content": { caretColor: "var(--ink)" },
    ".cm-gutters": {
      background: "var(--paper)",
      color: "var(--quiet)",
      borderColor: "var(--line)",
    },
    ".cm-placeholder, .cm-specialChar": { color: "var(--quiet)" },
    ".mistake": { background: translucentColour(RED, 8), boxShadow: `inset 3px 0 ${RED}` },
    ".cm-searchMatch": {
      background: translucentColour("#f2c063", 15),
      outline: "1px solid var(--edge)",
    },
    ".cm-searchMatch-selected": { outline: "2px solid var(--accent)" },
    ".cm-panels": { background: "var(--paper)", color: "var(--ink)", borderColor: "var(--line)" },
    ".cm-panel.cm-search": { paddingRight: "2rem" },
    ".cm-panel.cm-search label": { fontSize: "inherit" },
    ".cm-panel.cm-search [name=close]": { color: "inherit", padding: ".25rem .5rem" },
    // Hides the button that selects all matches, which would need multiple cursors.
    ".cm-search [name=select]": { display: "none" },
    ".cm-button, .cm-textfield": FORM_CONTROL_STYLE,
  }),
  syntaxHighlighting(HighlightStyle.define([
    { tag: tags.propertyName, color: "var(--accent)" },
    { tag: [tags.string, tags.special(tags.string)], color: "light-dark(#116932, #6fd392)" },
    { tag: [tags.number, tags.bool, tags.null], color: "light-dark(#854d00, #f2c063)" },
    { tag: [tags.labelName, tags.typeName, tags.keyword], color: "light-dark(#6e40c9, #d2a8ff)" },
    { tag: [tags.comment, tags.meta], color: "var(--quiet)" },
  ])),
];
