// Keeps the line ends of a text that has both kinds. A carriage return stays in the text, and is shown.

import { EditorSelection, EditorState, type Extension, Prec, type Text } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap } from "@codemirror/view";

function isCrlfAt(doc: Text, at: number): boolean {
  return at >= 0 && doc.sliceString(at, at + 2) === "\r\n";
}

/** Keeps the cursor out of a CRLF, which typed text would tear apart. */
const CURSOR_BEFORE_CRLF = EditorState.transactionFilter.of((transaction) => {
  const { newDoc, newSelection: { main: { head, empty } } } = transaction;
  if (!empty || !isCrlfAt(newDoc, head - 1)) return transaction;
  return [transaction, { selection: EditorSelection.cursor(head - 1), sequential: true }];
});

/** Returns a command that passes or deletes a CRLF as one character, if one begins at an offset. */
function atCrlf(offset: 0 | -2, action: "pass" | "delete"): (view: EditorView) => boolean {
  return (view) => {
    const { doc, selection: { main: { head, empty } } } = view.state;
    const [from, to] = [head + offset, head + offset + 2];
    if (!empty || !isCrlfAt(doc, from)) return false;
    const change = action === "pass" ? { selection: { anchor: to } } : { changes: { from, to } };
    view.dispatch({ ...change, scrollIntoView: true });
    return true;
  };
}

/** Shows the characters that would be unseen. Many fonts lack the symbol of a carriage return. */
const UNSEEN = highlightSpecialChars({
  render: (code, description, symbol) =>
    Object.assign(document.createElement("small"), {
      className: "cm-specialChar",
      textContent: code === 0x0d ? "CR" : symbol,
      title: description ?? "",
    }),
});

/** The extension. Pasted lines end in a line feed, as in a field of a form. */
export const LINE_ENDS: Extension = [
  EditorState.lineSeparator.of("\n"),
  EditorView.clipboardInputFilter.of((text) => text.replace(/\r\n?/g, "\n")),
  UNSEEN,
  CURSOR_BEFORE_CRLF,
  Prec.high(keymap.of([
    { key: "ArrowRight", run: atCrlf(0, "pass") },
    { key: "Delete", run: atCrlf(0, "delete") },
    { key: "Backspace", run: atCrlf(-2, "delete") },
  ])),
];
