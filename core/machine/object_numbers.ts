// Numbers the objects during a traversal of a state, to detect an object that occurs more than
// once.
//
// A Map of all objects of a large state costs more than serializing them to JSON, since each lookup
// misses the CPU's caches. So most objects of a large state carry their number in a private field
// (a stamp), which no other code can see, copy or compare.

/**
 * A traversal tracks objects that have no stamp in a Map until it holds this many, since a Map is
 * cheap at that size. Further ones get a stamp, unless they are not extensible.
 */
const OBJECTS_TRACKED_IN_MAP_MAX = 10_000;

/** Assigns numbers from 0 to the objects that one traversal visits. Traversals must not overlap. */
export class VisitedObjectNumbering {
  /**
   * One counter for all traversals. A stamp below `#firstStamp` is from an earlier traversal, so
   * stamps never need to be cleared.
   */
  static #nextStamp = 0;
  readonly #firstStamp = VisitedObjectNumbering.#nextStamp;
  readonly #mapped = new Map<object, number>();

  /**
   * Returns the number of an object that this traversal has already visited. Otherwise assigns it
   * the next number, and returns null.
   */
  numberIfSeen(object: object): number | null {
    const known = ObjectWithVisitNumber.stampOf(object) ?? this.#mapped.get(object) ?? -1;
    if (known >= this.#firstStamp) return known - this.#firstStamp;
    const stamp = VisitedObjectNumbering.#nextStamp++;
    if (known >= 0) {
      ObjectWithVisitNumber.renew(object as ObjectWithVisitNumber, stamp);
    } else if (this.#mapped.size < OBJECTS_TRACKED_IN_MAP_MAX || !Object.isExtensible(object)) {
      this.#mapped.set(object, stamp);
    } else {
      new ObjectWithVisitNumber(object, stamp);
    }
    return null;
  }
}

/**
 * A base class whose constructor returns its argument, so that a subclass adds its private fields
 * to that existing object.
 */
class PrivateFieldInjectorBase {
  constructor(object: object) {
    return object;
  }
}

class ObjectWithVisitNumber extends PrivateFieldInjectorBase {
  #stamp: number;

  constructor(object: object, stamp: number) {
    super(object);
    this.#stamp = stamp;
  }

  static stampOf(object: object): number | undefined {
    return #stamp in object ? object.#stamp : undefined;
  }

  static renew(object: ObjectWithVisitNumber, stamp: number): void {
    object.#stamp = stamp;
  }
}
