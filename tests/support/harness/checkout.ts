// The files and documents that the tests of deployment follow.

import { fileURLToPath } from "node:url";
import { blocksOf } from "./code_blocks.ts";

/** The root of the checkout, with a slash at its end. */
export const CHECKOUT: string = fileURLToPath(new URL("../../../", import.meta.url));

/** Reads a file of the checkout. */
export function read(path: string): string {
  return Deno.readTextFileSync(CHECKOUT + path);
}

/** Reads the code blocks of a document in their order, or those under one heading of level 2. */
export function readBlocks(path: string, heading?: string): string[] {
  const whole = read(path);
  const text = heading === undefined
    ? whole
    : whole.split("\n## ").find((section) => section.startsWith(`${heading}\n`));
  if (text === undefined) throw new Error(`Cannot find "${heading}" in ${path}`);
  return blocksOf(new Map([[path, text]])).map(({ text }) => text);
}
