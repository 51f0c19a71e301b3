// The watches of Deno KV on one connection, by the id of the message that requested each. A watch is
// asked for its next state only while the client keeps reading, so a slow client skips states.

import { Buffer } from "node:buffer";
import type { Caller } from "@raftkv/core/kv";
import type { WatchSink } from "./connection_watches.ts";

/** A watch of some keys of a database, whose client pulls its messages. */
export interface KeysWatch {
  /**
   * Returns the parts of the next `WatchOutput`, which Protocol Buffers merges into one message. A ping
   * has no parts. Returns null once the watch has ended, and the client must then open a new one.
   */
  next(): Promise<readonly Uint8Array[] | null>;
  close(): void;
}

/** Opens the watch that a message with the `op` `watchKeys` asks for. */
export type KeysWatchOpener = (fields: unknown, caller: Caller) => Promise<KeysWatch>;

interface RequestedWatch {
  /** Null until its request has its response. */
  open: KeysWatch | null;
  mustEnd: boolean;
}

/** The watches of Deno KV on one connection. */
export class DenoKvWatches {
  readonly #outgoing: WatchSink;
  /** Each watch has its own object, since a client may use the id of a cancelled one again. */
  readonly #watches = new Map<number, RequestedWatch>();

  constructor(outgoing: WatchSink) {
    this.#outgoing = outgoing;
  }

  get size(): number {
    return this.#watches.size;
  }

  /** Whether a watch has this id. */
  has(id: number): boolean {
    return this.#watches.has(id);
  }

  /** Sends the messages of a watch until it ends. It can be cancelled while it is still opening. */
  async serve(id: number, opening: Promise<KeysWatch | null>): Promise<void> {
    const watch: RequestedWatch = { open: null, mustEnd: false };
    const isWanted = () => this.#watches.get(id) === watch;
    this.#watches.set(id, watch);
    const open = watch.open = await opening;
    if (open === null) return void (isWanted() && this.#watches.delete(id));
    if (watch.mustEnd && isWanted()) this.#end(id);
    while (isWanted()) await this.#sendNext(id, { open, isWanted });
    open.close();
  }

  /** Ends a watch. Returns whether there was one. */
  cancel(id: number): boolean {
    this.#watches.get(id)?.open?.close();
    return this.#watches.delete(id);
  }

  /** Ends all watches, and tells the client, which may open them again. No end precedes a watch's response. */
  end(): void {
    for (const [id, watch] of this.#watches) {
      if (watch.open === null) watch.mustEnd = true;
      else this.#end(id);
    }
  }

  /** A method of its own, so that an idle watch does not keep its last state in memory. */
  async #sendNext(
    id: number,
    { open, isWanted }: { readonly open: KeysWatch; readonly isWanted: () => boolean },
  ): Promise<void> {
    const parts = await open.next();
    while (isWanted() && this.#outgoing.isCongested) await this.#outgoing.drained();
    if (!isWanted()) return;
    if (parts === null) return this.#end(id);
    const message = Buffer.concat(parts).toBase64();
    this.#outgoing.sendWithOthers(`{"watch":${id},"type":"keys","message":"${message}"}`);
  }

  #end(id: number): void {
    this.cancel(id);
    this.#outgoing.sendWithOthers(`{"watch":${id},"type":"ended"}`);
  }
}
