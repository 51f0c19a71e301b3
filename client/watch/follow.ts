// The loop of every watch, native or of Deno KV. It reads one connection after another, pauses between them,
// and continues from the current state if the next changes are gone.

import { silenceFailure } from "../connection/attempt.ts";
import { WatchBroken } from "../connection/watch_stream.ts";
import { backoffMs } from "../time/backoff.ts";
import { onAbort, RequestScope, TimeLimitExceededError } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";

/** What differs between the protocols: where a watch stands, and how it opens a connection from there. */
export interface WatchSource<Item> {
  /** Whether the watch must begin again with the current state. */
  isBehind(): boolean;
  /** Reads the current state, and moves the watch there. Resolves to null after a transient failure. */
  reset(): Promise<Item | null>;
  /** Opens a connection, whose items move the watch on. Throws if no node will ever serve it. */
  open(connection: WatchConnection): Promise<AsyncIterable<Item>>;
  /** Returns whether the program gets an item. `isFirst` is true for the first after a failure. */
  onItem?(item: Item, position: { readonly isFirst: boolean }): boolean;
  /** Called when a connection has ended or broken. Throws if the failure is permanent. */
  onEnd?(broken: WatchBroken | null): Promise<void>;
}

/** The clock of a watch, and the signals that end it. */
interface FollowOptions {
  readonly timers: Timers;
  readonly random: () => number;
  /** They end the watch without an error. */
  readonly signals: readonly (AbortSignal | undefined)[];
  /** It ends the watch with its reason. */
  readonly failing?: AbortSignal | undefined;
}

/** Yields the items of a watch until it is ended. `begin` is called at the first iteration. */
export async function* follow<Item>(
  begin: (scope: RequestScope) => WatchSource<Item> | Promise<WatchSource<Item>>,
  { timers, random, signals, failing }: FollowOptions,
): AsyncGenerator<Item, void, undefined> {
  const scope = new RequestScope(timers, Infinity, [...signals, failing]);
  let connection: WatchConnection | undefined;
  // A caller that has stopped reading does not reach `finally`.
  onAbort(scope.signal, () => {
    connection?.ending.abort(scope.signal.reason);
    scope.dispose();
  });
  let [failures, resets] = [0, 0];
  try {
    const source = await begin(scope);
    for (;;) {
      scope.throwIfAborted();
      if (source.isBehind()) {
        // Under load, a short history may be compacted again before each watch begins.
        if (resets > 0) await scope.sleep(backoffMs(resets, random()));
        const state = await source.reset();
        if (state === null) {
          await scope.sleep(backoffMs(++failures, random()));
          continue;
        }
        resets++;
        yield state;
        scope.throwIfAborted();
      }
      let broken: WatchBroken | null = null;
      connection = new WatchConnection(timers);
      try {
        for await (const item of await source.open(connection)) {
          const isWanted = source.onItem?.(item, { isFirst: failures > 0 }) ?? true;
          failures = resets = 0;
          if (isWanted) yield item;
        }
      } catch (error) {
        if (!(error instanceof WatchBroken)) throw error;
        broken = error;
      } finally {
        connection.ending.abort();
      }
      scope.throwIfAborted();
      await source.onEnd?.(broken);
      if (!source.isBehind()) await scope.sleep(backoffMs(++failures, random()));
    }
  } catch (error) {
    if (!scope.isAborted) throw error;
    failing?.throwIfAborted();
  } finally {
    scope.abort();
  }
}

/** One connection of a watch. */
export class WatchConnection {
  /** Aborted when the connection must end. */
  readonly ending = new AbortController();
  readonly #timers: Timers;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /**
   * Returns the next message, or null at the end of the stream, which `ending` must also end.
   *
   * @throws {WatchBroken} if the node stays silent for so long. TCP may not notice for hours.
   */
  async next<Message>(
    messages: AsyncIterator<Message>,
    silenceMs: number,
  ): Promise<Message | null> {
    const { ending } = this;
    const cancel = this.#timers.after(silenceMs, () => ending.abort(new TimeLimitExceededError()));
    try {
      const { done, value } = await messages.next();
      // A stream that was aborted may end as if its node had ended it.
      if (!ending.signal.aborted) return done ? null : value;
    } catch (error) {
      if (!ending.signal.aborted) throw error;
    } finally {
      cancel();
    }
    throw new WatchBroken(silenceFailure(silenceMs));
  }
}
