// Loads a store that a program for Deno KV could open, and prints the rate of each load.
//
//   deno run -A bench/denokv/caller.ts OPENER PLACE [LOAD ...]
//
// The opener is Deno.openKv with a file or a URL, RaftKV.open or RaftKV.openKv with a directory, or
// openKv with URL,URL,URL. A load is OPERATION,BYTES,CALLERS,SECONDS, such as put,100,1,10 or
// get,100,64,10. If the arguments have none, each line of standard input is one.

import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/raftkv";
import { prepareCalls, type Store } from "../clients/calls.ts";
import { printRates } from "../clients/rate.ts";

const [opener, place = "", ...loads] = Deno.args;
const store = await open();
await printRates(loads, (work) => prepareCalls(store, work));
await store.close();

async function open(): Promise<Store> {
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

function storeOf(kv: Pick<Deno.Kv, "set" | "get" | "close">): Store {
  return {
    put: (key, value) => kv.set([key], value),
    get: async (key) => (await kv.get([key])).value,
    close: () => kv.close(),
  };
}
