// The code blocks of the documents and of the docstrings.

import type { Tree } from "../../../tools/tidy/tree.ts";

/** One block. */
export interface Block {
  /** Path of the file and line of the fence. */
  readonly place: string;
  /** The path alone. */
  readonly document: string;
  /** The language: the first word after the fence. */
  readonly language: string;
  /** Whether `ignore` follows the language: the block needs more than a local cluster to run. */
  readonly isIgnored: boolean;
  readonly text: string;
}

/** The prefix of a line of Markdown in a docstring. */
const GUTTER = /^ *\* ?/;

/** Returns all blocks of a tree, in the order of the paths. */
export function blocksOf(tree: Tree): Block[] {
  const blocks: Block[] = [];
  for (const [path, text] of [...tree].sort()) {
    if (path.endsWith(".md")) blocks.push(...blocksIn(path, text.split("\n")));
    else if (/^(?:[a-z]+\/)*[a-z_]+\.ts$/.test(path) && !path.startsWith("tests/")) {
      const docs = text.split("\n").map((line) => GUTTER.test(line) ? line : "");
      blocks.push(...blocksIn(path, docs.map((line) => line.replace(GUTTER, ""))));
    }
  }
  return blocks;
}

/** Whether a block is no whole program: it declares objects that the reader already has. */
export function isFragment({ text }: Block): boolean {
  return /^declare const /m.test(text);
}

function* blocksIn(document: string, lines: readonly string[]): Generator<Block> {
  for (let at = 0; at < lines.length; at++) {
    const [, indent = "", language, tag] = /^( *)```(\w*)( ignore)?/.exec(lines[at] ?? "") ?? [];
    if (language === undefined) continue;
    const first = at + 1;
    while (at + 1 < lines.length && lines[at + 1]?.trim() !== "```") at += 1;
    const text = lines.slice(first, at + 1).map((line) => line.slice(indent.length)).join("\n");
    yield { place: `${document}:${first}`, document, language, isIgnored: tag !== undefined, text };
    at += 1;
  }
}

/**
 * Splits a shell block into commands: quoted text and continued lines belong to one command. Deno
 * by npx is replaced by the installed Deno.
 */
export function commandsOf(text: string): string[] {
  const commands: string[] = [];
  let open = "";
  for (const line of text.replaceAll(/^npx (?:--yes )?deno(?:@[\d.]+)? /gm, "deno ").split("\n")) {
    open += open === "" ? line : `\n${line}`;
    const isQuoting = open.split("'").length % 2 === 0;
    if (isQuoting || open.endsWith("\\")) continue;
    if (open.trim() !== "") commands.push(open);
    open = "";
  }
  return commands;
}
