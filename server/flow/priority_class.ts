// A priority class of the write queue: the writes that wait, and the cost of those under way.

import { FairQueue, type FairQueueItem } from "./fair_queue.ts";

/** The waiting writes of one connection, which leave in the order of their arrival. */
export interface ConnectionWriteFlow<Write> {
  readonly writes: Write[];
  /** The time at which the flow last became non-empty. */
  readonly sinceMs: number;
}

/**
 * One priority class of the write queue. It serves connections (flows) by fair queueing, while the
 * total cost of its writes in flight is below a limit.
 */
export class WritePriorityClassQueue<Write extends FairQueueItem> {
  readonly #costMax: number;
  readonly #bytesMax: number;
  readonly #flows = new FairQueue<FairQueueItem & { readonly flow: ConnectionWriteFlow<Write> }>();
  readonly #bytesOf = new Map<string, number>();
  #bytes = 0;
  /**
   * The total cost of the writes in flight. It is an object so that `forgetInFlight` can replace
   * it: writes that began earlier then subtract their cost from the old one.
   */
  #underWay = { cost: 0 };

  /**
   * `costMax` limits the total cost of the writes in flight, and `bytesMax` the size of the waiting
   * ones.
   */
  constructor(costMax: number, bytesMax: number) {
    this.#costMax = costMax;
    this.#bytesMax = bytesMax;
  }

  /** Whether any flow waits in this class. */
  get hasFlows(): boolean {
    return !this.#flows.isEmpty;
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

  /** Stops counting the writes now in flight, so that they no longer hold back waiting writes. */
  forgetInFlight(): void {
    this.#underWay = { cost: 0 };
  }

  /**
   * Counts a write as waiting and returns true, unless the class is full. An owner with few waiting
   * bytes may exceed the limit by a quarter.
   */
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

  /** Queues a flow, with the cost of its first write. */
  schedule(flow: ConnectionWriteFlow<Write>): void {
    const { owner, cost } = flow.writes[0]!;
    this.#flows.add({ owner, cost, flow });
  }

  /** Removes and returns the next flow. Its writes may have left meanwhile. */
  nextFlow(): ConnectionWriteFlow<Write> {
    return this.#flows.take()!.flow;
  }

  /** Drops the flows whose writes have left. */
  dropEmptyFlows(): void {
    this.#flows.retain(({ flow }) => flow.writes.length > 0);
  }
}
