// The interface of the editor in web/editor/, which is built apart.

/** The language that a text is coloured and checked as. */
export type Syntax = "json" | "yaml" | "plain";

/** The first mistake in a text. */
export interface Mistake {
  /** Counted from 1. */
  readonly line: number;
  readonly message: string;
}

/** The content of an editor. */
export interface Content {
  /** It has no carriage return. */
  readonly text: string;
  readonly syntax: Syntax;
  readonly placeholder: string;
}

/** The name of an editor, and its listeners. */
export interface EditorOptions {
  readonly label: string;
  /** Called with the whole text after each change by the user. */
  readonly onInput: (text: string) => void;
  /** Called soon after each change; with null if the text has no mistake. */
  readonly onChecked: (mistake: Mistake | null) => void;
}

/** An editor in a page. */
export interface CodeEditor {
  /** Shows a content. Another text than the present one begins a new history for undo. */
  show(content: Content): void;
  /** Takes the focus, and moves to a line if one is given. */
  focus(line?: number): void;
  openSearch(): void;
  destroy(): void;
}

/** The exports of `editor.js`. */
export interface EditorModule {
  /** Creates an empty editor that fills an element. */
  createEditor(host: HTMLElement, options: EditorOptions): CodeEditor;
}
