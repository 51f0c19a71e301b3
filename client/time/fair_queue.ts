// A queue whose callers take turns, so that nobody waits for the whole of another's burst.

import { LinkedList, type ListNode } from "../linked_list.ts";

/** Keeps the items of each caller in order. Items without a caller count as those of one more. */
export class FairQueue<Item> {
  readonly #lanes = new WeakMap<object, LinkedList<Item> & { turn?: ListNode<LinkedList<Item>> }>();
  readonly #turns = new LinkedList<LinkedList<Item>>();

  /** The oldest item of the caller whose turn it is. */
  get first(): Item | undefined {
    return this.#turns.first?.item.first?.item;
  }

  add(item: Item, caller: object = this): ListNode<Item> {
    let lane = this.#lanes.get(caller);
    if (lane === undefined) this.#lanes.set(caller, lane = new LinkedList());
    if (lane.size === 0) lane.turn = this.#turns.add(lane);
    return lane.add(item);
  }

  /** Removes an item that is in the queue. If it is its caller's oldest, that caller's turn ends. */
  delete(place: ListNode<Item>, caller: object = this): void {
    const lane = this.#lanes.get(caller)!;
    const wasOldest = place === lane.first;
    lane.delete(place);
    if (!wasOldest) return;
    this.#turns.delete(lane.turn!);
    if (lane.size > 0) lane.turn = this.#turns.add(lane);
  }
}
