// The writes of one kind in the queue: those that wait, and a count of those under way.

import { type Turn, Turns } from "./turns.ts";

/** The writes of one connection, which leave in their order. */
export interface Line<Write> {
  readonly writes: Write[];
}

/** The cost of the writes that were proposed, and have no result yet. */
export interface UnderWay {
  cost: number;
}

/** The limits of a lane. */
export interface WriteLaneOptions {
  /** Returns the allowance. */
  readonly costMax: () => number;
  /** The size of the waiting writes from which on it refuses further ones. */
  readonly bytesMax: number;
  readonly writesInATurn: number;
}

/** Lines take turns while the writes under way cost less than an allowance. */
export class WriteLane<Write extends Turn> {
  /** A write that ends subtracts its cost from the object that it was added to. */
  underWay: UnderWay = { cost: 0 };
  /** Most writes of a line that go in one turn. */
  readonly writesInATurn: number;
  /** The line of each connection that has one in this lane alone. */
  readonly lines = new Map<object, Line<Write>>();
  readonly #costMax: () => number;
  readonly #bytesMax: number;
  readonly #turns = new Turns<Turn & { readonly line: Line<Write> }>();
  readonly #bytesOf = new Map<string, number>();
  #bytes = 0;

  constructor({ costMax, bytesMax, writesInATurn }: WriteLaneOptions) {
    this.writesInATurn = writesInATurn;
    this.#costMax = costMax;
    this.#bytesMax = bytesMax;
  }

  /** Whether no write waits. */
  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** Whether a further write may be proposed. */
  get hasRoom(): boolean {
    return this.underWay.cost < this.#costMax();
  }

  /** Stops counting the writes that are under way. */
  renewAllowance(): void {
    this.underWay = { cost: 0 };
  }

  /** Counts a write as waiting, unless the lane is full. An owner with little in it may exceed the limit. */
  maybeAdmit(owner: string, sizeBytes: number): boolean {
    const ownBytes = (this.#bytesOf.get(owner) ?? 0) + sizeBytes;
    const reserveBytes = ownBytes <= this.#bytesMax / 16 ? this.#bytesMax / 4 : 0;
    if (this.#bytes + sizeBytes > this.#bytesMax + reserveBytes) return false;
    this.#bytes += sizeBytes;
    this.#bytesOf.set(owner, ownBytes);
    return true;
  }

  /** Notes that a write no longer waits. */
  release(owner: string, sizeBytes: number): void {
    const ownBytes = this.#bytesOf.get(owner)! - sizeBytes;
    this.#bytes -= sizeBytes;
    if (ownBytes === 0) this.#bytesOf.delete(owner);
    else this.#bytesOf.set(owner, ownBytes);
  }

  /** Gives a line a turn for its first writes. */
  schedule(line: Line<Write>): void {
    const { owner, cost } = line.writes[0]!;
    const count = Math.min(line.writes.length, this.writesInATurn);
    this.#turns.add({ owner, cost: count * cost, line });
  }

  /** Returns the line whose turn it is. Its writes may have left meanwhile. */
  nextLine(): Line<Write> | undefined {
    return this.#turns.take()?.line;
  }

  /** Drops the turns of lines whose writes have left. */
  dropEmptyLines(): void {
    this.#turns.retain(({ line }) => line.writes.length > 0);
  }
}
