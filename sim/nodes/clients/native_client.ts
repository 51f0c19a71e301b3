// Runs the real client, `@raftkv/client`, in the simulator, over HTTP or WebSockets. This file
// gives it the virtual network and timers, and adapts it to the `StoreClient` interface of the
// workloads.

import {
  type Client,
  type ConnectOptions,
  put,
  type StoredEntry,
  type Timers,
  type WatchEvent,
} from "@raftkv/client";
import { check } from "../workloads/checkers/failures.ts";
import { HttpClient } from "../world/fetch.ts";
import { VirtualWebSocket } from "../world/web_socket.ts";
import {
  type ClientProgram,
  type Entry,
  type StoreClient,
  timersOf,
  type WatchMessage,
} from "./store_client.ts";

/**
 * Returns the options that make a real client run in a virtual process. Its `fetch` resends
 * requests as Deno's does.
 */
export function connectOptionsOf(
  program: ClientProgram,
  transport: "HTTP" | "WebSocket" = "HTTP",
): ConnectOptions & { readonly timers: Timers; readonly timeoutMs: number } {
  const { network, process, prng, endpoints, timeoutMs } = program;
  // In Deno and Node, the client has its own `fetch` that never resends, and sockets that stay open
  // while it is idle. If a program supplies its own `fetch` and WebSocket, the client has neither.
  // The simulator covers both cases.
  const isNative = prng.chance(0.5);
  const kept = isNative ? { setReferenced() {} } : {};
  return {
    endpoints,
    timeoutMs,
    token: program.token,
    discover: endpoints.length > 1,
    fetch: new HttpClient(network, process, "resending").fetch,
    ...isNative ? { fetchOnce: new HttpClient(network, process, "pooled").fetch } : {},
    webSocket: transport === "WebSocket" &&
      ((url, protocol) =>
        Object.assign(new VirtualWebSocket(network, process, { url, protocol }), kept)),
    random: prng.random,
    timers: timersOf(process),
  };
}

/** Adapts a real client to `StoreClient`. */
export function nativeClient(kv: Client, random: () => number): StoreClient {
  return {
    isPlain: false,
    put: async (key, value) => (await kv.put(key, value)).revision,
    async get(key) {
      const found = await kv.get(key);
      return found === null ? null : entryOf(found);
    },
    async count(prefix, consistency) {
      const { items, revision } = await kv.listPage({ prefix, consistency, pageSize: 1_000 });
      return { count: items.length, revision };
    },
    watch: (prefix, signal) => watchWithRandomResumes(kv, { prefix, signal, random }),
    async withLock(options, work) {
      await using lock = await kv.lock("lock", options);
      let isLost = false;
      await work({
        isHeld: () => !lock.signal.aborted,
        async put(key, value) {
          const write = await kv.txn().if(lock.held()).then(put(key, value)).commit();
          isLost ||= !write.succeeded;
          return write.succeeded ? { token: lock.token, revision: write.revision } : null;
        },
      });
      await lock.release({ confirm: true });
      check.loss(!isLost, `The release of ${lock.key} has succeeded after its loss`);
    },
  };
}

/**
 * Watches a prefix. It closes the watch at random and resumes after the last event, as a program
 * does that restarts.
 */
async function* watchWithRandomResumes(
  kv: Client,
  { random, ...options }: { prefix: string; signal: AbortSignal; random: () => number },
): AsyncGenerator<WatchMessage> {
  const initial = random() < 0.3;
  let after: WatchEvent | null = null;
  try {
    for (;;) {
      let isRestarted = false;
      const events: AsyncIterable<WatchEvent> = kv.watch({
        ...options,
        initial,
        after,
        bookmarks: true,
      });
      for await (const event of events) {
        // A node that is behind this client's last write sends no initial bookmark. The first event
        // may thus be a change, and the watch then began one revision earlier.
        if (after === null && event.type !== "reset") {
          yield { kind: "start", revision: event.revision - (event.type === "bookmark" ? 0 : 1) };
        }
        yield toWatchMessage(event);
        after = event;
        isRestarted = random() < 0.1;
        if (isRestarted) break;
      }
      check.watch(isRestarted, "A watch ended by itself");
    }
  } catch (error) {
    if (!options.signal.aborted) throw error;
  }
}

/** Converts a watch event of the real client into a `WatchMessage`. */
export function toWatchMessage(event: WatchEvent): WatchMessage {
  const { revision } = event;
  if (event.type === "reset") return { kind: "start", revision, entries: event.entries };
  if (event.type === "bookmark") return { kind: "progress", revision };
  if (event.type === "delete") {
    return { kind: "change", key: event.key, value: "", version: 0, revision };
  }
  const { key, bytes, version } = event.entry;
  return { kind: "change", key, value: bytes, version, revision };
}

/** Reads all keys with a prefix. */
export async function listEntries(kv: Client, prefix: string): Promise<Entry[]> {
  return (await Array.fromAsync(kv.list({ prefix, pageSize: 1_000 }))).map(entryOf);
}

/**
 * Converts an entry of the HTTP API. A number that was written through etcd's API arrives as text.
 */
export function entryOf({ key, value, version, modRevision }: StoredEntry): Entry {
  return { key, value: Number(value), version, revision: modRevision };
}
