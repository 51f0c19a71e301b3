// A priority class of the write queue: the writes that wait, and the cost of those under way.

import { FairQueue, type Turn } from "./fair_queue.ts";

/** The writes of one connection, which leave in their order. */
export interface Line<Write> {
  readonly writes: Write[];
  /** The time since which it has not been empty. */
  readonly sinceMs: number;
}

/** Lines take turns while the writes under way cost less than an allowance. */
export class PriorityClass<Write extends Turn> {
  readonly #costMax: number;
  readonly #bytesMax: number;
  readonly #turns = new FairQueue<Turn & { readonly line: Line<Write> }>();
  readonly #bytesOf = new Map<string, number>();
  #bytes = 0;
  /** A write that ends subtracts its cost from the object that it was added to. */
  #underWay = { cost: 0 };

  /** Takes the allowance, and the limit for the size of the waiting writes. */
  constructor(costMax: number, bytesMax: number) {
    this.#costMax = costMax;
    this.#bytesMax = bytesMax;
  }

  /** Whether any line waits for a turn in this class. */
  get hasLines(): boolean {
    return !this.#turns.isEmpty;
  }

  /** Whether no write waits. */
  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** Whether a further write may be proposed. */
  get hasRoom(): boolean {
    return this.#underWay.cost < this.#costMax;
  }

  /** Counts a write as under way, and returns the function to call at its end. */
  begin(cost: number): () => void {
    const underWay = this.#underWay;
    underWay.cost += cost;
    return () => void (underWay.cost -= cost);
  }

  /** Stops counting the writes that are under way. */
  renewAllowance(): void {
    this.#underWay = { cost: 0 };
  }

  /** Counts a write as waiting, unless the class is full. An owner with little in it may exceed the limit. */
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

  /** Gives a line a turn for its first write. */
  schedule(line: Line<Write>): void {
    const { owner, cost } = line.writes[0]!;
    this.#turns.add({ owner, cost, line });
  }

  /** Returns the line whose turn it is. Its writes may have left meanwhile. */
  nextLine(): Line<Write> {
    return this.#turns.take()!.line;
  }

  /** Drops the turns of lines whose writes have left. */
  dropEmptyLines(): void {
    this.#turns.retain(({ line }) => line.writes.length > 0);
  }
}
