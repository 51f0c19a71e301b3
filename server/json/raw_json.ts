// Wrappers for the parts of a JSON body that are kept as source text instead of being parsed.

/** A JSON number that is kept as text, because a double would not reproduce it exactly. */
export class ExactNumber {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

/** A valid JSON value that is kept as its source text. */
export class RawJson {
  /** The text, perhaps with white space between its tokens. */
  readonly source: string;
  /** The nesting depth of its arrays and objects; 0 for a scalar. */
  readonly depth: number;
  /** Whether `source` is known to have no white space between its tokens. */
  readonly isCompact: boolean;

  constructor(source: string, depth: number, { isCompact = false } = {}) {
    this.source = source;
    this.depth = depth;
    this.isCompact = isCompact;
  }
}
