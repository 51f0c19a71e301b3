// Finds the first mistake in JSON or YAML, and marks its line.

import { type Extension, StateEffect, StateField, type Text } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView } from "@codemirror/view";
import { printParseErrorCode, visit } from "jsonc-parser";
import { parseAllDocuments } from "yaml";
import type { Mistake, Syntax } from "../dashboard/keys/code_editor.ts";

/** The check of a longer YAML text would hold up the typing. */
const YAML_LENGTH_MAX = 200_000;

type Found = readonly [offset: number, message: string];

/** Returns the first mistake; null if there is none, or the text is empty. */
export function mistakeIn(doc: Text, syntax: Syntax): Mistake | null {
  if (syntax === "plain" || doc.length === 0) return null;
  const found = (syntax === "json" ? inJson : inYaml)(doc.toString());
  return found && { line: doc.lineAt(Math.min(found[0], doc.length)).number, message: found[1] };
}

function inJson(text: string): Found | null {
  let first: Found | null = null;
  const onError = (code: number, offset: number) => {
    // The name of a code is a sentence, as in CommaExpected.
    first ??= [
      offset,
      printParseErrorCode(code).replace(/\B[A-Z]/g, (at) => ` ${at.toLowerCase()}`),
    ];
  };
  try {
    visit(text.replace(/^\ufeff/, " "), { onError }, { disallowComments: true });
  } catch {
    // The text nests too deep for the stack.
  }
  return first;
}

function inYaml(text: string): Found | null {
  if (text.length > YAML_LENGTH_MAX) return null;
  const [error] = parseAllDocuments(text, { prettyErrors: false }).flatMap(({ errors }) => errors);
  return error === undefined ? null : [error.pos[0], error.message];
}

/** Moves the mark to a mistake, or removes it. */
export const markMistake = StateEffect.define<Mistake | null>();

const LINE = Decoration.line({ class: "mistake" });

/** The mark. */
export const MISTAKE_MARK: Extension = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { changes, effects, newDoc }) {
    const mistake: Mistake | null | undefined = effects.find((each) => each.is(markMistake))?.value;
    if (mistake === undefined) return marks.map(changes);
    return Decoration.set(mistake === null ? [] : LINE.range(newDoc.line(mistake.line).from));
  },
  provide: (field) => EditorView.decorations.from(field),
});
