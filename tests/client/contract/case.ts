// One guarantee of a `Kv`, as a program that checks it.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type Kv, KvError } from "@raftkv/client";

/** A store, and a key prefix that no other case uses. */
export interface Ground {
  readonly kv: Kv;
  readonly prefix: string;
}

/** One guarantee of the interface. */
export interface Case {
  readonly name: string;
  run(ground: Ground): Promise<void>;
}

/** Checks that `work` fails with this code. */
export async function fails(code: string, work: () => Promise<unknown>): Promise<void> {
  const error = await assertRejects(work);
  assert(error instanceof KvError, String(error));
  assertEquals(error.code, code);
}
