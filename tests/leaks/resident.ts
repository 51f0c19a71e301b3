// A program with every kind of long-lived client, for Deno and for Node. It begins each kind again after
// a failure. It prints the kinds that have not been served since the present epoch began.

import { readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type ConnectOptions, KvError } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";

/** The file by which the test steers the program. */
export interface Orders {
  readonly epoch: number;
  /** Whether the program only holds what it has. */
  readonly isIdle: boolean;
}

const PAUSE_MS = 400;
const TTL = { ttl: 4 };

const { NAME, ORDERS = "", RAFTKV_ENDPOINTS = "", RAFTKV_CACERT = "", RAFTKV_TOKEN } = process.env;
const kinds = new Set<string>();
let awaited = new Set<string>();
let orders: Orders = { epoch: 0, isIdle: false };

/** Runs work again and again. It calls its argument whenever it has been served. */
async function keep(
  kind: string,
  work: (onServed: () => void) => Promise<unknown>,
): Promise<never> {
  kinds.add(kind);
  const onServed = () => {
    if (awaited.delete(kind)) console.log(`${orders.epoch} awaits: ${[...awaited].join(", ")}`);
  };
  for (;; await delay(PAUSE_MS)) {
    if (!orders.isIdle) await work(onServed).catch(ignoreFailure);
  }
}

function ignoreFailure(error: unknown): void {
  if (!(error instanceof KvError)) throw error;
}

async function hold(taken: Promise<{ signal: AbortSignal }>, onServed: () => void): Promise<void> {
  for (const { signal } = await taken; !signal.aborted; await delay(PAUSE_MS)) onServed();
}

async function follow(events: AsyncIterable<unknown>, onServed: () => void): Promise<void> {
  for await (const _ of events) onServed();
}

function useClient(name: string, options: ConnectOptions): void {
  const kv = connect(options);
  const key = `own/${name}`;
  keep(`${name} write`, (served) => kv.increment(key).then(served));
  keep(`${name} watch`, (served) => follow(kv.watch({ key }), served));
  keep(`${name} lease`, (served) => hold(kv.lease(TTL), served));
  keep(`${name} lock`, (served) => hold(kv.lock(name, TTL), served));
  keep(`${name} election`, (served) => hold(kv.elect(name, TTL), served));
  follow(kv.observe(name), () => {}).catch(ignoreFailure);
}

/** Calls that know only the third node: some wait for it, and others give up soon. */
function useLastNode(name: string, options: ConnectOptions): void {
  const kv = connect({ ...options, endpoints: options.endpoints.slice(-1), discover: false });
  const key = `own/${name}`;
  const get = () => kv.get(key, { timeoutMs: Infinity });
  keep(`${name} patient`, (served) => Promise.all(Array.from({ length: 8 }, get)).then(served));
  keep(`${name} hasty`, (served) => kv.put(key, 1, { timeoutMs: 500 }).then(served));
  keep(`${name} watch`, (served) => follow(kv.watch({ key }), served));
}

async function useDenoKv(name: string, options: ConnectOptions): Promise<void> {
  const kv = await openKv({ ...options, database: name });
  keep(`${name} set`, (served) => kv.set(["key"], 1, { expireIn: 5_000 }).then(served));
  keep(`${name} enqueue`, (served) => kv.enqueue(1).then(served));
  keep(`${name} listener`, (served) => kv.listenQueue(served));
  // The last watch shares a connection of HTTP/2.
  for (let count = 0; count < 15; count++) {
    follow(kv.watch([["quiet"]]), () => {}).catch(ignoreFailure);
  }
  keep(`${name} watch`, (served) => follow(kv.watch([["key"]]), served));
}

const usual = { endpoints: RAFTKV_ENDPOINTS.split(","), token: RAFTKV_TOKEN };
const overHttp = {
  ...usual,
  tls: { ca: readFileSync(RAFTKV_CACERT, "utf8") },
  webSocket: false as const,
};
useClient(`${NAME}-socket`, usual);
useClient(`${NAME}-http`, overHttp);
useLastNode(`${NAME}-last`, usual);
await useDenoKv(`${NAME}-kv`, overHttp);

for (;; await delay(50)) {
  const { epoch } = orders;
  orders = JSON.parse(readFileSync(ORDERS, "utf8"));
  if (orders.epoch !== epoch) awaited = new Set(kinds);
}
