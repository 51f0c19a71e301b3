// Programs of the documents that are not in TypeScript, and how a reader runs them.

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
