// Loads a store that a program for Deno KV could open, and prints the rate of each load.
//
//   deno run -A bench/denokv/caller.ts OPENER PLACE [LOAD ...]
//
// The opener is Deno.openKv with a file or a URL, RaftKV.open or RaftKV.openKv with a directory, or
// openKv with URL,URL,URL. A load is OPERATION,BYTES,CALLERS,SECONDS, such as put,100,1,10 or
// get,100,64,10. The operation list reads 1,000 keys, and takes one caller. putDocument and getDocument
// have objects with many fields as their values. If the arguments have no load, each line of standard
// input is one.

import { openKv } from "@raftkv/denokv";
import { type Json, RaftKV } from "@raftkv/raftkv";
import { prepareCalls, type Store } from "../clients/calls.ts";
import { type Callers, printRates } from "../clients/rate.ts";

const LIST_KEYS = 1_000;
/** The size of one item of a document as JSON. */
const DOCUMENT_ITEM_BYTES = 58;

/** A store that takes any JSON value. The keys of a list end with a number. */
interface Opened extends Store {
  put(key: string, value: unknown): Promise<unknown>;
  putInList(list: string, id: number, value: unknown): Promise<unknown>;
  list(list: string): AsyncIterable<{ readonly value: unknown }>;
}

const [opener, place = "", ...loads] = Deno.args;
const store = await open();
await printRates(loads, (work) => {
  if (work.startsWith("list,")) return prepareList(work);
  return work.includes("Document,") ? prepareDocuments(work) : prepareCalls(store, work);
});
await store.close();

async function open(): Promise<Opened> {
  if (opener === "Deno.openKv") return storeOf(await Deno.openKv(place));
  if (opener === "openKv") return storeOf(await openKv({ endpoints: place.split(",") }));
  if (opener === "RaftKV.openKv") return storeOf(await RaftKV.openKv({ directory: place }));
  if (opener !== "RaftKV.open") throw new RangeError(`Cannot find the opener "${opener}"`);
  const kv = await RaftKV.open({ directory: place });
  return {
    put: (key, value) => kv.put(key, value as Json),
    putInList: (list, id, value) => kv.put(`${list}/${id}`, value as Json),
    list: (list) => kv.list({ prefix: `${list}/` }),
    get: async (key) => (await kv.get(key))?.value,
    close: () => kv.close(),
  };
}

/** Prepares work of the form list,BYTES,1. The values are objects. */
async function prepareList(work: string): Promise<Callers> {
  const [, bytes] = /^list,(\d+),1$/.exec(work) ?? [];
  if (bytes === undefined) throw new RangeError(`Cannot run the load "${work}"`);
  const list = `users-${bytes}`;
  const count = async () => {
    let count = 0;
    for await (const _ of store.list(list)) count++;
    return count;
  };
  if (await count() === 0) {
    const value = { name: "v".repeat(Number(bytes)), age: 30 };
    for (let id = 0; id < LIST_KEYS; id++) await store.putInList(list, id, value);
  }
  return [async () => {
    const found = await count();
    if (found !== LIST_KEYS) throw new Error(`Cannot list all keys: Found ${found}`);
  }];
}

/**
 * Prepares work of the form putDocument,BYTES,CALLERS or getDocument,BYTES,CALLERS. Each put changes
 * its key's value, since Deno's file rewrites an equal one twice as fast.
 */
async function prepareDocuments(work: string): Promise<Callers> {
  const [, operation, bytes, callers] = /^(put|get)Document,(\d+),([1-9]\d*)$/.exec(work) ?? [];
  if (operation === undefined) throw new RangeError(`Cannot run the load "${work}"`);
  const length = Math.ceil(Number(bytes) / DOCUMENT_ITEM_BYTES);
  const documents = Array.from({ length: 7 }, (_, version) => ({
    version,
    items: Array.from(
      { length },
      (_, id) => ({ id, name: `service-${id + version}`, on: true, tags: ["a", "b"] }),
    ),
  }));
  return await Promise.all(Array.from({ length: Number(callers) }, async (_, caller) => {
    const key = `document-${caller}`;
    let version = 0;
    const put = () => store.put(key, documents[++version % documents.length]);
    await put();
    return operation === "put" ? put : async () => {
      const { items } = await store.get(key) as typeof documents[number];
      if (items.length !== length) throw new Error(`Cannot get "${key}": Wrong value`);
    };
  }));
}

function storeOf(kv: Pick<Deno.Kv, "set" | "get" | "list" | "close">): Opened {
  return {
    put: (key, value) => kv.set([key], value),
    putInList: (list, id, value) => kv.set([list, id], value),
    list: (list) => kv.list({ prefix: [list] }),
    get: async (key) => (await kv.get([key])).value,
    close: () => kv.close(),
  };
}
