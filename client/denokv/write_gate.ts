// Keeps the writes of a handle in order around those that take several requests.
//
// The client orders writes by key once it has them. But a write with a message id reads first, and is sent
// again after a conflict. So later writes to its keys wait here, before the client gets them.

import { type AtomicWrite, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import { rangeUnderPrefix } from "./key_range.ts";
import { touchesOf } from "./messages.ts";
import { PendingRanges } from "./pending_ranges.ts";

type GatedWrite = AtomicWrite & { readonly guardedKeys?: readonly string[] };

/** Holds writes back while an earlier one to the same keys may still be sent. */
export class WriteGate {
  /** The keys of the writes that others must wait for. Sums need no order among themselves. */
  readonly #pending = { sums: new PendingRanges(), others: new PendingRanges() };
  #count = 0;

  /** Sends a write once no earlier one to its keys is held. */
  pass<Write extends GatedWrite, T>(write: Write, send: (write: Write) => Promise<T>): Promise<T> {
    if (this.#count === 0) return send(write);
    let sent: Promise<T>;
    return this.hold(write, () => void (sent = send(write))).then(() => sent);
  }

  /** Runs the work of a write once no earlier one to its keys is held, and holds later ones until it ends. */
  hold<T>(write: GatedWrite, work: () => T | Promise<T>): Promise<T> {
    const touches = [...touchesOf(write), ...(write.guardedKeys ?? []).map((key) => ({ key }))];
    const { sums = [], others = [] } = Object.groupBy(
      touches.map(({ key, ...touch }) => ({
        ..."isPrefix" in touch ? rangeUnderPrefix(key) : { start: key, end: `${key}\0` },
        isSum: "kind" in touch && touch.kind === `${MUTATION_TYPE.sum}`,
      })),
      ({ isSum }) => isSum ? "sums" : "others",
    );
    const earlier = [
      this.#pending.others.endOfCallsIn([...sums, ...others]),
      this.#pending.sums.endOfCallsIn(others),
    ].filter((end) => end !== undefined);
    const run = async () => await work();
    const ended = earlier.length === 0 ? run() : Promise.all(earlier).then(run);
    this.#pending.sums.add(sums, ended);
    this.#pending.others.add(others, ended);
    this.#count++;
    return ended.finally(() => this.#count--);
  }
}
