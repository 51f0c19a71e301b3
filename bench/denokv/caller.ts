// Loads a store that a program for Deno KV could open, and prints the rate of each load.
//
//   deno run -A bench/denokv/caller.ts OPENER PLACE [LOAD ...]
//
// The opener is Deno.openKv with a file or a URL, RaftKV.open or RaftKV.openKv with a directory, or
// openKv with URL,URL,URL. A load is OPERATION,BYTES,CALLERS,SECONDS, such as put,100,1,10 or
// get,100,64,10. The operation list reads 1,000 keys of Deno KV, and takes one caller. If the arguments
// have no load, each line of standard input is one.

import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/raftkv";
import { prepareCalls, type Store } from "../clients/calls.ts";
import { type Callers, printRates } from "../clients/rate.ts";

const LIST_KEYS = 1_000;

/** A store, and its database if it has the interface of Deno KV. */
type Opened = Store & { readonly database?: Database };
type Database = Pick<Deno.Kv, "set" | "get" | "list" | "close">;

const [opener, place = "", ...loads] = Deno.args;
const store = await open();
await printRates(
  loads,
  (work) => work.startsWith("list,") ? prepareList(work) : prepareCalls(store, work),
);
await store.close();

async function open(): Promise<Opened> {
  if (opener === "Deno.openKv") return storeOf(await Deno.openKv(place));
  if (opener === "openKv") return storeOf(await openKv({ endpoints: place.split(",") }));
  if (opener === "RaftKV.openKv") return storeOf(await RaftKV.openKv({ directory: place }));
  if (opener !== "RaftKV.open") throw new RangeError(`Cannot find the opener "${opener}"`);
  const kv = await RaftKV.open({ directory: place });
  return {
    put: (key, value) => kv.put(key, value),
    get: async (key) => (await kv.get(key))?.value,
    close: () => kv.close(),
  };
}

/** Prepares work of the form list,BYTES,1. The keys end with a number, and the values are objects. */
async function prepareList(work: string): Promise<Callers> {
  const [, bytes] = /^list,(\d+),1$/.exec(work) ?? [];
  const { database } = store;
  if (bytes === undefined || database === undefined) {
    throw new RangeError(`Cannot run the load "${work}"`);
  }
  const prefix = [`users-${bytes}`];
  if ((await database.get([...prefix, LIST_KEYS - 1])).value === null) {
    const value = { name: "v".repeat(Number(bytes)), age: 30 };
    for (let id = 0; id < LIST_KEYS; id++) await database.set([...prefix, id], value);
  }
  return [async () => {
    let count = 0;
    for await (const _ of database.list({ prefix })) count++;
    if (count !== LIST_KEYS) throw new Error(`Cannot list all keys: Found ${count}`);
  }];
}

function storeOf(kv: Database): Opened {
  return {
    database: kv,
    put: (key, value) => kv.set([key], value),
    get: async (key) => (await kv.get([key])).value,
    close: () => kv.close(),
  };
}
