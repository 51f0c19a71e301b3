// Puts the writes of a client's session in order, although they arrive on different connections.
//
// A client sends its writes to one key without waiting for responses. Each names the earlier ones that are
// still under way: `Idempotency-Key: 7/12;after=10,11`. It waits here until each of those
//
// - has gone from this node to the replica, which keeps the order from there on, or
// - has been applied by this node, as when a load balancer has sent it to another.
//
// An earlier write may never come, since the client may have given it up. So the wait is short, and ends
// with a refusal. The client's retry names only the writes that it still sends.

import { ApiError } from "@raftkv/core/api";
import type { KvStateMachine, SessionRef } from "@raftkv/core/kv";
import type { RequestId } from "@raftkv/core/replica";
import type { Clock, Timer } from "../../host/host.ts";

/** The place of a write in its session. */
export interface OrderedSessionRef extends SessionRef {
  /** The sequence numbers of the writes that must come first, in ascending order. */
  readonly after?: readonly number[];
}

/** How a write whose turn has come reports its way. */
export interface Turn {
  /** The lowest id among the pending proposals that it follows. */
  readonly followsId: RequestId | undefined;
  readonly onProposed: (requestId: RequestId) => void;
  readonly onEnd: () => void;
}

/** A write that has arrived. */
interface Arrival {
  readonly timeoutMs: number;
  /** Proposes the write, with what is left of its timeout. */
  readonly start: (turn: Turn, timeoutMs: number) => void;
  readonly reject: (thrown: unknown) => void;
}

interface WaitingWrite extends Arrival {
  readonly ref: OrderedSessionRef;
  readonly arrivalMs: number;
  /** The sequence numbers that it waits for, in ascending order. */
  missing: readonly number[];
  timer?: Timer;
}

/** The writes of one session that this node is working on. */
interface SessionWrites {
  /** The ids of the pending proposals, by their sequence numbers. */
  readonly proposed: Map<number, RequestId>;
  /** In the order of their sequence numbers. */
  waiting: WaitingWrite[];
}

interface SessionOrderOptions {
  readonly clock: Clock;
  readonly machine: Pick<KvStateMachine, "isSettled">;
  /** Makes a follower learn of commits without delay. */
  readonly askForCommits: () => void;
}

/** The longest wait for the next missing write. A quarter of the timeout is the limit if that is less. */
const EARLIER_WRITE_WAIT_MS_MAX = 250;
/** The most writes of a session that wait: a client's whole window, and a hedged copy of it. */
const WAITING_WRITES_MAX = 128;

/** Holds each write of a session back until the earlier ones that it names are ahead of it. */
export class SessionOrder {
  readonly #options: SessionOrderOptions;
  readonly #sessions = new Map<number, SessionWrites>();
  /** The sessions that have waiting writes. */
  readonly #blocked = new Set<number>();

  constructor(options: SessionOrderOptions) {
    this.#options = options;
  }

  /** Starts a write now or later, or rejects it as `earlier_write_missing` or `stopping`. */
  add(ref: OrderedSessionRef, write: Arrival): void {
    const missing = this.#missingOf(ref);
    if (missing.length === 0) return write.start(this.#turnOf(ref), write.timeoutMs);
    const { waiting } = this.#writesOf(ref.session);
    if (waiting.length >= WAITING_WRITES_MAX) {
      return write.reject(new ApiError("earlier_write_missing"));
    }
    const added = { ...write, ref, missing, arrivalMs: this.#options.clock.nowMs() };
    waiting.splice(
      waiting.findLastIndex((each) => each.ref.sequence <= ref.sequence) + 1,
      0,
      added,
    );
    this.#blocked.add(ref.session);
    this.#restartTimer(added);
  }

  /** Starts the writes whose earlier ones have been applied. Call it after each cycle of the replica. */
  advance(): void {
    for (const session of this.#blocked) this.#advance(session);
  }

  /** Rejects all waiting writes with `stopping`. */
  stop(): void {
    for (const session of this.#blocked) {
      for (const write of this.#writesOf(session).waiting) this.#refuse(write, "stopping");
    }
  }

  #advance(session: number): void {
    for (const write of this.#sessions.get(session)?.waiting ?? []) {
      if (!this.#isAhead({ session, sequence: write.missing[0]! })) continue;
      write.missing = this.#missingOf(write.ref);
      if (write.missing.length === 0) this.#start(write);
      else this.#restartTimer(write);
    }
  }

  #start(write: WaitingWrite): void {
    const { ref, arrivalMs, timeoutMs } = write;
    this.#remove(write);
    try {
      write.start(this.#turnOf(ref), arrivalMs + timeoutMs - this.#options.clock.nowMs());
    } catch (thrown) {
      write.reject(thrown);
    }
  }

  /** Half of a write's timeout stays for its proposal, or for a retry. */
  #restartTimer(write: WaitingWrite): void {
    const { clock, askForCommits } = this.#options;
    const leftMs = write.arrivalMs + write.timeoutMs / 2 - clock.nowMs();
    const waitMs = Math.min(EARLIER_WRITE_WAIT_MS_MAX, write.timeoutMs / 4, leftMs);
    write.timer?.cancel();
    write.timer = clock.setTimer(waitMs, () => this.#refuse(write, "earlier_write_missing"));
    askForCommits();
  }

  #refuse(write: WaitingWrite, code: "earlier_write_missing" | "stopping"): void {
    this.#remove(write);
    write.reject(new ApiError(code));
  }

  #remove(write: WaitingWrite): void {
    const { ref: { session }, timer } = write;
    const writes = this.#writesOf(session);
    timer?.cancel();
    // A new array, since a caller may be iterating over the old one.
    writes.waiting = writes.waiting.filter((each) => each !== write);
    if (writes.waiting.length === 0) this.#blocked.delete(session);
    this.#forgetIfIdle(session);
  }

  #missingOf({ session, after = [] }: OrderedSessionRef): readonly number[] {
    return after.filter((sequence) => !this.#isAhead({ session, sequence }));
  }

  #isAhead(ref: SessionRef): boolean {
    return this.#sessions.get(ref.session)?.proposed.has(ref.sequence) ||
      this.#options.machine.isSettled(ref);
  }

  #turnOf({ session, sequence, after = [] }: OrderedSessionRef): Turn {
    const proposed = this.#sessions.get(session)?.proposed;
    const ids = after.flatMap((each) => proposed?.get(each) ?? []);
    let ownId: RequestId | undefined;
    return {
      followsId: ids.length === 0 ? undefined : Math.min(...ids),
      onProposed: (requestId) => {
        this.#writesOf(session).proposed.set(sequence, ownId = requestId);
        // The replica gets this proposal only after the call.
        if (this.#blocked.has(session)) void Promise.resolve().then(() => this.#advance(session));
      },
      onEnd: () => {
        const pending = this.#sessions.get(session)?.proposed;
        if (pending === undefined || pending.get(sequence) !== ownId) return;
        pending.delete(sequence);
        this.#forgetIfIdle(session);
      },
    };
  }

  #writesOf(session: number): SessionWrites {
    return this.#sessions.getOrInsertComputed(
      session,
      () => ({ proposed: new Map(), waiting: [] }),
    );
  }

  #forgetIfIdle(session: number): void {
    const { proposed, waiting } = this.#writesOf(session);
    if (proposed.size === 0 && waiting.length === 0) this.#sessions.delete(session);
  }
}
