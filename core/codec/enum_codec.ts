// The encoding of a union of strings.

/** Maps each name of a union to one byte. The type checker ensures that none is missing. */
export class EnumCodec<Name extends string> {
  readonly #tags: Readonly<Record<Name, number>>;
  readonly #names: (Name | undefined)[] = [];

  /**
   * Takes the byte of each name: distinct integers from 1 to 255. Zero is not used, so that zeroed
   * data does not decode.
   */
  constructor(tags: Readonly<Record<Name, number>>) {
    this.#tags = tags;
    for (const name in tags) this.#names[tags[name]] = name;
  }

  /** Returns the byte of `name`. */
  tagOf(name: Name): number {
    return this.#tags[name];
  }

  /** Returns the name of `tag`, if there is one. */
  nameOf(tag: number): Name | undefined {
    return this.#names[tag];
  }
}
