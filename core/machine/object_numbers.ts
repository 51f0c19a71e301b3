// Numbers the objects that a walk through a state meets, so that it recognizes one that it meets again.
//
// A Map of all objects of a large state costs more than their JSON, since each lookup misses the CPU's
// caches. So most objects of a large state carry their number in a private field, which no other code
// can see, copy or compare.

/** The number of objects up to which a Map is cheap, so that a walk adds no field. */
const MAPPED_OBJECTS_MAX = 10_000;

/** The numbers of one walk. A walk must end before the next one begins. */
export class ObjectNumbers {
  /** The stamps of all walks form one sequence, so that no walk has to clear them. */
  static #nextStamp = 0;
  readonly #firstStamp = ObjectNumbers.#nextStamp;
  readonly #mapped = new Map<object, number>();

  /** Returns the number of an object that the walk has met. Gives any other the next one, and returns null. */
  meet(object: object): number | null {
    const known = Stamped.stampOf(object) ?? this.#mapped.get(object) ?? -1;
    if (known >= this.#firstStamp) return known - this.#firstStamp;
    const stamp = ObjectNumbers.#nextStamp++;
    if (known >= 0) {
      Stamped.renew(object as Stamped, stamp);
    } else if (this.#mapped.size < MAPPED_OBJECTS_MAX || !Object.isExtensible(object)) {
      this.#mapped.set(object, stamp);
    } else {
      new Stamped(object, stamp);
    }
    return null;
  }
}

/** A base class that has its subclass add fields to an existing object. */
class Existing {
  constructor(object: object) {
    return object;
  }
}

class Stamped extends Existing {
  #stamp: number;

  constructor(object: object, stamp: number) {
    super(object);
    this.#stamp = stamp;
  }

  static stampOf(object: object): number | undefined {
    return #stamp in object ? object.#stamp : undefined;
  }

  static renew(object: Stamped, stamp: number): void {
    object.#stamp = stamp;
  }
}
