// Computes 64-bit fingerprints that do not depend on the names of the three nodes. Each part of a
// state has one hash for each renaming. The hashes are summed over the parts, and the smallest sum
// identifies the state.
//
// One rule of the protocol does depend on names: of two pre-candidates that ask each other, the one
// with the greater id gives up. Merging renamed states may leave out the case in which that node
// goes on. No state is missed by that, because it also goes on if the other's request never
// arrives.

import type { NodeId } from "@raftkv/core/raft";
import { toCanonicalText } from "./canonical.ts";

/** The ids of the three nodes of the explored cluster. */
export const EXPLORED_NODE_IDS: readonly NodeId[] = ["n1", "n2", "n3"] as NodeId[];

/** The six permutations of the three node ids, each as a map from old to new id. */
const NODE_ID_PERMUTATIONS: readonly ReadonlyMap<string, NodeId>[] = [
  [0, 1, 2],
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 0, 1],
  [2, 1, 0],
].map((order) =>
  new Map(
    EXPLORED_NODE_IDS.map((
      id,
      at,
    ) => [id as string, EXPLORED_NODE_IDS[order[at] as number] as NodeId]),
  )
);

/** The renaming that changes nothing. */
const IDENTITY_RENAMING: ReadonlyMap<string, NodeId> = NODE_ID_PERMUTATIONS[0] as ReadonlyMap<
  string,
  NodeId
>;

/** The number of 32-bit words in a fingerprint: two for each renaming. */
export const FINGERPRINT_WORDS: number = 2 * NODE_ID_PERMUTATIONS.length;

/** Writes two 32-bit hashes of a text into `lanes`. */
function hashInto(lanes: Uint32Array, at: number, text: string): void {
  let one = 0xdeadbeef;
  let two = 0x41c6ce57;
  for (let place = 0; place < text.length; place++) {
    const code = text.charCodeAt(place);
    one = Math.imul(one ^ code, 2654435761);
    two = Math.imul(two ^ code, 1597334677);
  }
  one = Math.imul(one ^ (one >>> 16), 2246822507) ^ Math.imul(two ^ (two >>> 13), 3266489909);
  two = Math.imul(two ^ (two >>> 16), 2246822507) ^ Math.imul(one ^ (one >>> 13), 3266489909);
  lanes[at] = one;
  lanes[at + 1] = two;
}

/** A value to intern, with the current time of the clock to which the times in the value refer. */
interface ValueToIntern {
  readonly value: unknown;
  /** The current time of the value's clock, or 0 if the value holds no times. */
  readonly nowMs: number;
}

/** Gives each distinct value an id and a fingerprint, so that states can be compared by numbers. */
export class Interner<Value> {
  /** The interned values, indexed by id. */
  readonly kept: Value[] = [];
  readonly #ids = new Map<string, number>();
  #lanes = new Uint32Array(1024 * FINGERPRINT_WORDS);

  /**
   * The fingerprints of the interned values in the order of their ids, `FINGERPRINT_WORDS` each.
   */
  get lanes(): Uint32Array {
    return this.#lanes;
  }

  /**
   * Returns the id of `content`. If no equal content was interned before, it stores the result of
   * `keep`.
   */
  idOf(content: ValueToIntern, keep: () => Value): number {
    const text = toCanonicalText(content.value, {
      rename: IDENTITY_RENAMING,
      nowMs: content.nowMs,
    });
    const known = this.#ids.get(text);
    if (known !== undefined) return known;
    const id = this.kept.length;
    this.kept.push(keep());
    this.#ids.set(text, id);
    this.#fingerprint(id, content);
    return id;
  }

  #fingerprint(id: number, { value, nowMs }: ValueToIntern): void {
    while (this.#lanes.length < (id + 1) * FINGERPRINT_WORDS) {
      const larger = new Uint32Array(2 * this.#lanes.length);
      larger.set(this.#lanes);
      this.#lanes = larger;
    }
    for (const [at, rename] of NODE_ID_PERMUTATIONS.entries()) {
      hashInto(
        this.#lanes,
        id * FINGERPRINT_WORDS + 2 * at,
        toCanonicalText(value, { rename, nowMs }),
      );
    }
  }
}
