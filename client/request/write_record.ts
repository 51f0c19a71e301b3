// One write of the program, from its call to its end. write_queue.ts moves it along.

import type { Link } from "../connection/link.ts";
import type { ListNode } from "../linked_list.ts";
import type { FairQueue } from "../time/fair_queue.ts";
import type { WriteQueueing } from "../wire/operation.ts";
import { CallRecord } from "./call_table.ts";
import type { KeyUse } from "./touched_keys.ts";

/** A session that the server has opened. */
export interface OpenedSession {
  readonly id: string;
  /** The generation of the client's store in which it was opened. */
  readonly generation: number;
}

/** A session, and the writes that have room in it. */
export interface SessionInUse extends OpenedSession {
  nextSequence: number;
  /** The sequence numbers of the writes in flight, in ascending order. */
  readonly pending: Set<number>;
  /** The number of writes that have room, and no sequence number yet. */
  reserved: number;
  /** The total length of the writes that have room, in characters. */
  length: number;
}

/** The record of a write. */
export class WriteRecord extends CallRecord {
  queueing!: WriteQueueing;
  /** The approximate length in characters. */
  length = 0;
  /** The session in which the write has room; null while it has none. */
  session: SessionInUse | null = null;
  /** Zero until the write has a sequence number. */
  sequence = 0;
  /** The sequence numbers of the earlier writes that the node must propose first. */
  after: Set<number> | undefined;
  /** Whether one of those has failed since, so that the node may refuse the present attempt. */
  isStalled = false;
  /** The link that keeps the write in order; null if none does, and undefined before its first turn. */
  link: Link | null | undefined;
  /** The time after which it no longer waits for what is only desirable, such as a new watch. */
  hurryMs = 0;
  /** The queue in which it waits for room, and its place there. */
  waiting: { queue: FairQueue<WriteRecord>; place: ListNode<WriteRecord> } | undefined;
  /** Its place among the writes that have ever had room. */
  place: ListNode<WriteRecord> | undefined;
  /** Its keys, once a write has needed to compare them. */
  uses: readonly KeyUse<WriteRecord>[] | undefined;
  /** The functions that wake the writes which wait until this one is sent or has ended. */
  followers: (() => void)[] | undefined;

  /** The key of an attempt. Its first use takes the next sequence number, which all attempts share. */
  get idempotencyKey(): string {
    const session = this.session!;
    if (this.sequence === 0) {
      session.reserved--;
      session.pending.add(this.sequence = session.nextSequence++);
    }
    const key = `${session.id}/${this.sequence}`;
    const after = this.after && [...this.after].filter((each) => session.pending.has(each));
    return after?.length ? `${key};after=${after}` : key;
  }

  /** Records how the write has left, or that it is held back, and lets its followers check again. */
  settle(link: Link | null): void {
    this.link = link;
    this.followers?.splice(0).forEach((wake) => wake());
  }

  /** Restarts the timeout of a patient write at the last progress of what it has waited for. */
  extend(progressMs: number): void {
    if (this.queueing.isPatient) this.startedMs = Math.max(this.startedMs, progressMs);
  }
}
