// Programs of the manual that are not in TypeScript, and how a reader runs them.

import { extname } from "node:path";
import type { Tree } from "../../tools/tidy/tree.ts";
import type { Block } from "../support/harness/code_blocks.ts";

/** A way to run a program of one language. */
export interface Runner {
  /** The program that must be installed. */
  readonly program: string;
  /** The file that the reader saves. */
  readonly file: string;
  /** The line that runs it, for a shell. */
  readonly line: string;
}

/** Runners by the language of a block. */
export const RUNNERS: Readonly<Record<"python" | "go", Runner>> = {
  python: { program: "python3", file: "example.py", line: "python3 example.py" },
  go: {
    program: "go",
    file: "example.go",
    line: 'GOCACHE="$PWD/go" GO111MODULE=off GOFLAGS= go run example.go',
  },
};

/** Returns each file of `examples/` that has a runner, as one block. */
export function scriptsOf(tree: Tree): Block[] {
  const examples = [...tree].filter(([path]) => path.startsWith("examples/")).sort();
  return Object.entries(RUNNERS).flatMap(([language, { file }]) =>
    examples.filter(([path]) => extname(path) === extname(file))
      .map(([path, text]) => ({ place: path, document: path, language, isIgnored: false, text }))
  );
}
