// The ranges of a token decide as its prefixes do, at a cost that does not grow with a lease.

import { assert, assertEquals } from "@std/assert";
import { type Key, prefixEnd } from "@raftkv/core/kv";
import * as fc from "fast-check";
import { GrantedKeys } from "../../../core/kv/auth/granted_keys.ts";
import { LeaseTable } from "../../../core/kv/leases/lease_table.ts";

const key = fc.string({ unit: fc.constantFrom(..."\0ab\xfe\xff"), maxLength: 3 }) as fc.Arbitrary<
  Key
>;

/** Attaches keys to lease 2, between two leases with a foreign key. */
function leasesWith(keys: readonly Key[]): LeaseTable {
  const leases = new LeaseTable();
  for (const id of [1, 2, 3]) {
    leases.set({ id, ttlMs: 1, expiresMs: 1, isImplicit: false });
    for (const each of id === 2 ? keys : ["foreign" as Key]) leases.attach(id, each);
  }
  return leases;
}

Deno.test("GrantedKeys allows the same keys, ranges and leases as checking each granted prefix separately", async () => {
  const keys = fc.array(key, { maxLength: 6 });
  await fc.assert(
    fc.property(keys, keys, key, fc.option(key), (prefixes, attached, start, end) => {
      const has = (key: Key) => prefixes.some((prefix) => key.startsWith(prefix));
      // A gap begins at the start of the range or at the end of a prefix.
      const hasGap = prefixes.map(prefixEnd).some((at) =>
        at !== null && at > start && (end === null || at < end) && !has(at)
      );
      const [granted, leases] = [new GrantedKeys(prefixes), leasesWith(attached)];
      assertEquals(
        [
          granted.has(start),
          granted.covers({ start, end }),
          granted.hasAll((from) => leases.keyFrom(2, from)),
        ],
        [has(start), has(start) && !hasGap, attached.every(has)],
      );
    }),
    { numRuns: 3_000 },
  );
});

Deno.test("GrantedKeys.hasAll checks 4,096 lease keys under one prefix with only two lookups", () => {
  const granted = new GrantedKeys(Array.from({ length: 1_024 }, (_, at) => `${at}/` as Key));
  const leases = leasesWith(Array.from({ length: 4_096 }, (_, at) => `512/${at}` as Key));
  let searches = 0;
  assert(granted.hasAll((from) => (searches++, leases.keyFrom(2, from))));
  assertEquals(searches, 2);
});
