// A line of writes that go to the node one after another. A write that finds the line clear needs no promise.

/** The place of a write in a {@linkcode WriteLine}. */
export interface Place {
  hasLeft: boolean;
  next: Place | null;
  /** Resolves when the place comes first; null while nobody waits for that. */
  turn: PromiseWithResolvers<void> | null;
}

/** The places of writes, in the order in which the writes have started. */
export class WriteLine {
  #first: Place | null = null;
  #last: Place | null = null;

  /** Adds a place at the end. */
  enter(): Place {
    const place: Place = { hasLeft: false, next: null, turn: null };
    if (this.#last === null) this.#first = place;
    else this.#last.next = place;
    return this.#last = place;
  }

  /** Returns a promise that resolves when all earlier places are left; null if they are, or this one is. */
  turnOf(place: Place): Promise<void> | null {
    if (place === this.#first || place.hasLeft) return null;
    return (place.turn ??= Promise.withResolvers()).promise;
  }

  /** Returns a promise that resolves when all present places are left; null if there are none. */
  whenClear(): Promise<void> | null {
    if (this.#first === null) return null;
    const marker = this.enter();
    const turn = this.turnOf(marker);
    this.leave(marker);
    return turn;
  }

  /** Leaves a place. The places behind it still wait for those before it. */
  leave(place: Place): void {
    place.hasLeft = true;
    while (this.#first?.hasLeft) {
      this.#first = this.#first.next;
      this.#first?.turn?.resolve();
    }
    if (this.#first === null) this.#last = null;
  }
}
