// A burst of large writes and reads, as a load of the memory benchmark.

import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import type { Cluster } from "../tests/support/harness/processes/cluster.ts";

/** A client with one connection. */
interface Client {
  /** Writes a value, or reads it if none is given. Returns the code of a failure. */
  ask(value?: string): Promise<string | undefined>;
}

type Open = (url: string, opened: AsyncDisposableStack) => Client | Promise<Client>;

const CLIENTS = 256;
const ATTEMPTS_MAX = 30;

/** Has all clients write one key of 1 MB at the leader at once, and then read it. */
export async function burst(cluster: Cluster, open: Open): Promise<void> {
  const { url } = await cluster.leader();
  await using opened = new AsyncDisposableStack();
  const clients = await Promise.all(Array.from({ length: CLIENTS }, () => open(url, opened)));
  let repeats = 0;
  for (const value of ["v".repeat(1_000_000), undefined]) {
    await Promise.all(clients.map(async (client) => {
      for (let attempt = 1, failure; (failure = await client.ask(value)) !== undefined; attempt++) {
        if (attempt === ATTEMPTS_MAX) throw new Error(`Cannot finish the burst: ${failure}`);
        repeats++;
        await setTimeout(attempt * 1_000 * Math.random());
      }
    }));
  }
  console.log(`${2 * CLIENTS} requests took ${repeats} further attempts`);
}

/** Opens a client of HTTP/1.1. */
export const overHttp1: Open = (url, opened) =>
  overHttp(url, opened.use(Deno.createHttpClient({ http2: false })));

/** Opens a client of HTTP/2. */
export const overHttp2: Open = (url, opened) =>
  overHttp(url, opened.use(Deno.createHttpClient({ http1: false })));

/** Opens a client with a WebSocket. */
export const overWebSocket: Open = async (url, opened) => {
  const socket = new WebSocket(`${url}/v1/ws`, "raftkv.v1");
  opened.defer(() => socket.close());
  const closed = once(socket, "close").then(() => ({ error: { code: "closed" } }));
  const receive = () =>
    Promise.race([closed, once(socket, "message").then(([{ data }]) => JSON.parse(data))]);
  await receive(); // The hello.
  let id = 0;
  return {
    ask: async (value) => {
      const op = value === undefined ? "get" : "put";
      socket.send(JSON.stringify({ id: ++id, op, key: "large", value }));
      return (await receive()).error?.code;
    },
  };
};

function overHttp(url: string, client: Deno.HttpClient): Client {
  return {
    ask: (value) => {
      const init = value === undefined ? {} : { method: "PUT", body: JSON.stringify({ value }) };
      return fetch(`${url}/v1/kv/large`, { ...init, client }).then((response) => response.json())
        .then(({ error }) => error?.code, String);
    },
  };
}
