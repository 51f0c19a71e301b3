// One guarantee of a `Kv`, as a program that checks it.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type Kv, KvError, type Namespace } from "@raftkv/client";

/** A store, and a key prefix that no other case uses. */
export interface Ground<Store = Pick<Kv, keyof Kv & keyof Namespace>> {
  readonly kv: Store;
  /** The whole store with all rights, of which `kv` may be a namespace. */
  readonly root: Kv;
  readonly prefix: string;
}

/** One guarantee of the interface. */
export interface Case<Given extends Ground = Ground> {
  readonly name: string;
  readonly run: (ground: Given) => Promise<void>;
}

/** Checks that `work` fails with this code. */
export async function fails(code: string, work: () => Promise<unknown>): Promise<void> {
  const error = await assertRejects(work);
  assert(error instanceof KvError, String(error));
  assertEquals(error.code, code);
}
