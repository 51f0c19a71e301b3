// Watches the keys of the locks and leaderships that a client holds, with a bounded number of watches.
//
// The first keys get a watch each, which receives no events of other keys. Further keys share one
// watch of all locks, or of all elections, if the client's token may read them.

import { KvError } from "../kv_error.ts";
import type { Entry } from "../txn/txn_operation.ts";
import type { WatchEvent, WatchOptions } from "../watch/watch_event.ts";
import { ELECTIONS_PREFIX, LOCKS_PREFIX } from "./claim_keys.ts";

/** The key of a held lock or leadership, with the callbacks that report changes to its holder. */
interface WatchedClaimKey {
  readonly key: string;
  /** A revision at which the client held the key. */
  readonly revision: number;
  /** Aborted when the key is no longer held. */
  readonly signal: AbortSignal;
  /** Called with each later state of the key; undefined if it was deleted. */
  onChange(entry: Entry | undefined): void;
  /** Called when the watch may have missed a change. */
  onGap(): void;
}

interface ClaimWatchesContext {
  readonly watch: (options: WatchOptions) => AsyncIterable<WatchEvent>;
  /** Whether watches share a WebSocket. Over HTTP each takes a connection. */
  readonly hasSockets: boolean;
}

/** One watch of all locks or of all elections, which many held keys share. */
interface SharedWatch {
  readonly keys: Map<string, WatchedClaimKey>;
  readonly ended: AbortController;
}

/**
 * The number of held keys that each get their own watch, by transport. Further locks share one
 * watch, and further leaderships another.
 */
const KEY_WATCHES_BEFORE_SHARING = { http: 2, sockets: 32 };
/**
 * The limit on individual watches if the store refuses the shared watch. A socket accepts 1,024
 * watches, and the program needs some for itself.
 */
const FALLBACK_KEY_WATCHES_MAX = 256;

/** Watches the keys of one client's held locks and leaderships, so that it notices a loss at once. */
export class ClaimWatches {
  readonly #context: ClaimWatchesContext;
  readonly #shared = new Map<string, SharedWatch>();
  /** The prefixes that the store has refused to watch. */
  readonly #refused = new Set<string>();
  #singles = 0;

  constructor(context: ClaimWatchesContext) {
    this.#context = context;
  }

  /**
   * Watches a held key until its `signal` is aborted. Does nothing if the store has refused the
   * shared watch, and `FALLBACK_KEY_WATCHES_MAX` is reached.
   */
  add(watched: WatchedClaimKey): void {
    if (watched.signal.aborted) return;
    const prefix = watched.key.startsWith(LOCKS_PREFIX) ? LOCKS_PREFIX : ELECTIONS_PREFIX;
    if (this.#singles < KEY_WATCHES_BEFORE_SHARING[this.#context.hasSockets ? "sockets" : "http"]) {
      void this.#watchSingle(watched);
    } else if (!this.#refused.has(prefix)) this.#join(prefix, watched);
    else if (this.#singles < FALLBACK_KEY_WATCHES_MAX) void this.#watchSingle(watched);
  }

  async #watchSingle(watched: WatchedClaimKey): Promise<void> {
    const { key, revision, signal } = watched;
    this.#singles++;
    try {
      await this.#follow({ key, revision: revision + 1, signal }, new Map([[key, watched]]));
    } catch {
      // The hold has ended, or the store refuses the watch. Renewals still read the key.
    } finally {
      this.#singles--;
    }
  }

  #join(prefix: string, watched: WatchedClaimKey): void {
    const running = this.#shared.get(prefix);
    const shared = running ?? { keys: new Map(), ended: new AbortController() };
    shared.keys.set(watched.key, watched);
    watched.signal.addEventListener("abort", () => {
      shared.keys.delete(watched.key);
      if (shared.keys.size === 0) this.#end(prefix, shared);
    }, { once: true });
    // A running watch may be past the revision of this key.
    if (running !== undefined) return watched.onGap();
    this.#shared.set(prefix, shared);
    void this.#watchShared(prefix, { shared, revision: watched.revision + 1 });
  }

  async #watchShared(
    prefix: string,
    { shared, revision }: { readonly shared: SharedWatch; readonly revision: number },
  ): Promise<void> {
    try {
      await this.#follow({ prefix, revision, signal: shared.ended.signal }, shared.keys);
    } catch (error) {
      this.#end(prefix, shared);
      if (!(error instanceof KvError)) return;
      this.#refused.add(prefix);
      for (const watched of shared.keys.values()) this.add(watched);
    }
  }

  #end(prefix: string, shared: SharedWatch): void {
    if (this.#shared.get(prefix) === shared) this.#shared.delete(prefix);
    shared.ended.abort();
  }

  async #follow(options: WatchOptions, keys: ReadonlyMap<string, WatchedClaimKey>): Promise<void> {
    for await (const event of this.#context.watch(options)) {
      if (event.type === "reset") keys.forEach((watched) => watched.onGap());
      if (event.type !== "put" && event.type !== "delete") continue;
      const watched = keys.get(event.type === "put" ? event.entry.key : event.key);
      if (watched === undefined || event.revision <= watched.revision) continue;
      watched.onChange(event.type === "put" ? event.entry : undefined);
    }
  }
}
