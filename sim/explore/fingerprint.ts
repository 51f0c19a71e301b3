// Fingerprints of 64 bits that are equal under every renaming of the three nodes: one number for
// each renaming, added up over the parts of a state. The smallest sum represents the state.
//
// One rule does mind: of two pre-candidates that ask each other, the one whose id comes later steps
// back. That it goes on instead is left out where a renamed state stands for it, and costs nothing:
// it is then as if the other had never asked, which is looked at in any case.

import type { NodeId } from "@raftkv/core/raft";
import { canonical } from "./canonical.ts";

/** The three nodes. */
export const NODES: readonly NodeId[] = ["n1", "n2", "n3"] as NodeId[];

/** Each way to name them. */
const RENAMINGS: readonly ReadonlyMap<string, NodeId>[] = [
  [0, 1, 2],
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 0, 1],
  [2, 1, 0],
].map((order) =>
  new Map(NODES.map((id, at) => [id as string, NODES[order[at] as number] as NodeId]))
);

/** The names as they are. */
const AS_NAMED: ReadonlyMap<string, NodeId> = RENAMINGS[0] as ReadonlyMap<string, NodeId>;

/** Two halves of 32 bits for each way to name the nodes. */
export const LANES: number = 2 * RENAMINGS.length;

/** Two hashes of a text that have nothing to do with each other. */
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

/** A content, and the clock to which its times are relative. */
export interface Content {
  readonly value: unknown;
  /** The clock; 0 where there are no moments. */
  readonly nowMs: number;
}

/** Gives each content a number and a fingerprint, so that millions of states compare by numbers. */
export class Interner<Value> {
  /** Values by number. */
  readonly kept: Value[] = [];
  readonly #ids = new Map<string, number>();
  #lanes = new Uint32Array(1024 * LANES);

  /** The fingerprints, by number. */
  get lanes(): Uint32Array {
    return this.#lanes;
  }

  /** The number of a content; `keep` makes what is kept if the content is new. */
  idOf(content: Content, keep: () => Value): number {
    const text = canonical(content.value, { rename: AS_NAMED, nowMs: content.nowMs });
    const known = this.#ids.get(text);
    if (known !== undefined) return known;
    const id = this.kept.length;
    this.kept.push(keep());
    this.#ids.set(text, id);
    this.#fingerprint(id, content);
    return id;
  }

  #fingerprint(id: number, { value, nowMs }: Content): void {
    while (this.#lanes.length < (id + 1) * LANES) {
      const larger = new Uint32Array(2 * this.#lanes.length);
      larger.set(this.#lanes);
      this.#lanes = larger;
    }
    for (const [at, rename] of RENAMINGS.entries()) {
      hashInto(this.#lanes, id * LANES + 2 * at, canonical(value, { rename, nowMs }));
    }
  }
}
