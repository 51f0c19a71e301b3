// Finds the top-level functions of a formatted source file.

/** A function declaration. */
export interface SourceFunction {
  readonly name: string;
  /** Its text, from the keyword `function` to the closing brace. */
  readonly code: string;
  readonly line: number;
}

/** Returns the functions of a file. `deno fmt` ends each with a brace on a line of its own. */
export function functionsOf(source: string): SourceFunction[] {
  return [...source.matchAll(/^(?:export )?(function (\w+).*?^\})$/gms)].map((match) => ({
    name: match[2]!,
    code: match[1]!,
    line: source.slice(0, match.index).split("\n").length,
  }));
}
