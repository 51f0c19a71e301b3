// A burst of large writes and reads, as a load of the memory benchmark.

import { once } from "node:events";
import { setTimeout } from "node:timers/promises";

/** A client with one connection. */
interface Client {
  /** Writes a value, or reads it if none is given. Returns the code of a failure. */
  ask(value?: string): Promise<string | undefined>;
}

type Open = (url: string, opened: AsyncDisposableStack) => Client | Promise<Client>;

const ATTEMPTS_MAX = 30;

/** Has all clients write one key of 1 MB at once, and then read it, each as often as given. */
export async function burst(
  url: string,
  open: Open,
  { clients: length, writes, reads }: Record<"clients" | "writes" | "reads", number>,
): Promise<void> {
  await using opened = new AsyncDisposableStack();
  const clients = await Promise.all(Array.from({ length }, () => open(url, opened)));
  let repeats = 0;
  for (const [value, rounds] of [["v".repeat(1_000_000), writes], [undefined, reads]] as const) {
    await Promise.all(clients.map(async (client) => {
      for (let round = 0; round < rounds; round++) {
        const failures = await askUntilServed(client, value);
        repeats += failures;
      }
    }));
  }
  console.log(`${length * (writes + reads)} requests took ${repeats} further attempts`);
}

/** Returns the number of failed attempts. */
async function askUntilServed(client: Client, value: string | undefined): Promise<number> {
  for (let attempt = 1;; attempt++) {
    const failure = await client.ask(value);
    if (failure === undefined) return attempt - 1;
    if (attempt === ATTEMPTS_MAX) throw new Error(`Cannot finish the burst: ${failure}`);
    await setTimeout(attempt * 1_000 * Math.random());
  }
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
