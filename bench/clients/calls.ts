// The loads of single puts and gets.

import type { Callers } from "./rate.ts";

/** The calls that every store has. */
export interface Store {
  put(key: string, value: string): Promise<unknown>;
  /** Reads linearizably, and returns the value. */
  get(key: string): Promise<unknown>;
  close(): unknown;
}

/** Prepares work of the form OPERATION,BYTES,CALLERS. Each caller has a key of its own. */
export async function prepareCalls(store: Store, work: string): Promise<Callers> {
  const [, operation, bytes, callers] = /^(put|get),(\d+),([1-9]\d*)$/.exec(work) ?? [];
  if (operation === undefined) throw new RangeError(`Cannot parse the load "${work}"`);
  const keys = Array.from({ length: Number(callers) }, (_, caller) => `caller-${caller}`);
  const value = "v".repeat(Number(bytes));
  const put = (key: string) => store.put(key, value);
  const get = async (key: string) => {
    if (await store.get(key) !== value) throw new Error(`Cannot get "${key}": Wrong value`);
  };
  await Promise.all(keys.map(put));
  const call = operation === "put" ? put : get;
  return keys.map((key) => () => call(key));
}
