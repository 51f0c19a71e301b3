// Parts of a JSON body that stay text.

/** A number that a double cannot hold exactly. */
export class ExactNumber {
  /** Its text. */
  readonly source: string;

  /** Creates it from the text of a number. */
  constructor(source: string) {
    this.source = source;
  }
}

/** A value as text. */
export class RawJson {
  /** The text, perhaps with white space between its tokens. */
  readonly source: string;
  /** The levels of arrays and objects in it; 0 for a scalar. */
  readonly depth: number;
  /** Whether it is known to have no such white space. */
  readonly isCompact: boolean;

  /** Creates it from valid JSON. */
  constructor(source: string, depth: number, { isCompact = false } = {}) {
    this.source = source;
    this.depth = depth;
    this.isCompact = isCompact;
  }
}
