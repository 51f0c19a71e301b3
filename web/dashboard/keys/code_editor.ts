// The interface of the editor in web/editor/, which is bundled separately.

/** The language that a text is coloured and checked as. */
export type Syntax = "json" | "yaml" | "plain";

/** The first syntax error in the editor's text. */
export interface SyntaxErrorInfo {
  /** The line number, starting at 1. */
  readonly line: number;
  readonly message: string;
}

/** The content of an editor. */
export interface Content {
  /** The text to edit. It must not contain carriage returns. */
  readonly text: string;
  readonly syntax: Syntax;
  readonly placeholder: string;
}

/** The accessible label of an editor, and its callbacks. */
export interface EditorOptions {
  readonly label: string;
  /** Called with the whole text after each change by the user. */
  readonly onInput: (text: string) => void;
  /** Called shortly after each change with the first syntax error, or with null if there is none. */
  readonly onChecked: (mistake: SyntaxErrorInfo | null) => void;
}

/** A handle to a CodeMirror editor that is mounted in the page. */
export interface CodeEditor {
  /**
   * Sets the text, syntax and placeholder. If the text differs from the current one, undo history is
   * reset.
   */
  show(content: Content): void;
  /** Takes the focus, and moves to a line if one is given. */
  focus(line?: number): void;
  /** Returns the first syntax error of the current text at once. */
  check(): SyntaxErrorInfo | null;
  openSearch(): void;
  destroy(): void;
}

/** The exports of `editor.js`. */
export interface EditorModule {
  /** Creates an empty editor that fills an element. */
  createEditor(host: HTMLElement, options: EditorOptions): CodeEditor;
}
