// The real client, `@raftkv/client`, over HTTP or WebSockets.

import { type Client, connect, type ConnectOptions, put, type StoredEntry } from "@raftkv/client";
import { HttpClient } from "../world/fetch.ts";
import { VirtualWebSocket } from "../world/web_socket.ts";
import { type Entry, type Program, type StoreClient, timersOf } from "./store_client.ts";

/** Returns the options of a real client that runs in a virtual process, with Deno's `fetch`. */
export function connectOptionsOf(program: Program): ConnectOptions {
  const { network, process, dice, endpoints, timeoutMs } = program;
  return {
    endpoints,
    timeoutMs,
    token: program.token,
    discover: endpoints.length > 1,
    fetch: new HttpClient(network, process, "resending").fetch,
    // The client has a `fetch` that sends once in Deno and Node, and none in browsers.
    ...dice.chance(0.5) ? { fetchOnce: new HttpClient(network, process, "pooled").fetch } : {},
    random: dice.random,
    timers: timersOf(process),
  };
}

/** Connects the real client. With one endpoint it keeps to that node. */
export function nativeClient(program: Program, transport: "HTTP" | "WebSocket"): StoreClient {
  const { network, process, timeoutMs } = program;
  const kv = connect({
    ...connectOptionsOf(program),
    webSocket: transport === "WebSocket" &&
      ((url, protocol) => new VirtualWebSocket(network, process, { url, protocol })),
  });
  return {
    name: `client over ${transport}`,
    keyspace: "keys",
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
    async *watch(prefix, signal) {
      let hasStarted = false;
      for await (const event of kv.watch({ prefix, signal, bookmarks: true })) {
        const { type, revision } = event;
        if (type === "put") {
          // A node that is behind this client's last write has no bookmark to begin with.
          if (!hasStarted) yield { kind: "start", revision: revision - 1 };
          yield { kind: "put", key: event.entry.key, revision };
        } else if (type === "reset" || !hasStarted) yield { kind: "start", revision };
        hasStarted = true;
      }
    },
    async withLock(work) {
      await using lock = await kv.lock("lock", { ttl: 2, timeoutMs });
      let isLost = false;
      await work(async () => {
        const { token } = lock;
        const { succeeded, revision } = await kv.txn().if(lock.held()).then(put("owner", token))
          .commit();
        isLost ||= !succeeded;
        return succeeded ? { token, revision } : null;
      });
      await lock.release({ confirm: true });
      if (isLost) throw new Error(`The release of ${lock.key} has succeeded after its loss`);
    },
  };
}

/** Reads all keys with a prefix. */
export async function listEntries(kv: Client, prefix: string): Promise<Entry[]> {
  return (await Array.fromAsync(kv.list({ prefix, pageSize: 1_000 }))).map(entryOf);
}

/** Converts an entry of the HTTP interface. A number that etcd's API wrote is a text there. */
export function entryOf({ key, value, version, modRevision }: StoredEntry): Entry {
  return { key, value: Number(value), version, revision: modRevision };
}
