// Finds the first syntax error in JSON or YAML, and highlights its line.

import { type Extension, StateEffect, StateField, type Text } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView } from "@codemirror/view";
import { printParseErrorCode, visit } from "jsonc-parser";
import { parseAllDocuments, visit as visitYaml } from "yaml";
import type { Syntax, SyntaxErrorInfo } from "../dashboard/keys/code_editor.ts";

/** Longer YAML texts are not checked, because parsing them would delay typing. */
const CHECKED_YAML_LENGTH_MAX = 200_000;

type ErrorAtOffset = readonly [offset: number, message: string];

/** Returns the first syntax error; null if there is none, or if the text is empty or not checked. */
export function findSyntaxError(doc: Text, syntax: Syntax): SyntaxErrorInfo | null {
  if (syntax === "plain" || doc.length === 0) return null;
  const found = (syntax === "json" ? findJsonError : findYamlError)(doc.toString());
  return found && { line: doc.lineAt(Math.min(found[0], doc.length)).number, message: found[1] };
}

function findJsonError(text: string): ErrorAtOffset | null {
  let first: ErrorAtOffset | null = null;
  const onError = (code: number, offset: number) => {
    // Turns the name of an error code into a message: "CommaExpected" becomes "Comma expected".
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

function findYamlError(text: string): ErrorAtOffset | null {
  if (text.length > CHECKED_YAML_LENGTH_MAX) return null;
  const document = parseAllDocuments(text, { prettyErrors: false }).find(({ errors }) =>
    errors.length > 0
  );
  if (document === undefined) return null;
  const { pos: [errorOffset], code, message } = document.errors[0]!;
  let offset = errorOffset;
  // A missing quote is noticed at the end of its string, which may be many lines later.
  visitYaml(document, {
    Scalar(_, { range, type }) {
      const isOpen = code === "MISSING_CHAR" && type?.startsWith("QUOTE") &&
        range?.[1] === errorOffset;
      if (isOpen) offset = range![0];
    },
  });
  return [offset, message];
}

/**
 * The CodeMirror effect that highlights the line of a syntax error, or with null removes the
 * highlight.
 */
export const setErrorLineEffect = StateEffect.define<SyntaxErrorInfo | null>();

const ERROR_LINE_DECORATION = Decoration.line({ class: "mistake" });

/** The CodeMirror extension that highlights the line set by `setErrorLineEffect`. */
export const ERROR_LINE_EXTENSION: Extension = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { changes, effects, newDoc }) {
    const mistake: SyntaxErrorInfo | null | undefined = effects.find((each) =>
      each.is(setErrorLineEffect)
    )?.value;
    if (mistake === undefined) return marks.map(changes);
    return Decoration.set(
      mistake === null ? [] : ERROR_LINE_DECORATION.range(newDoc.line(mistake.line).from),
    );
  },
  provide: (field) => EditorView.decorations.from(field),
});
