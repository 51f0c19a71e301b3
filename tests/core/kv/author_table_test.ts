// The table of authors, compared with a plain map.

import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import type { Key } from "@raftkv/core/kv";
import { type Author, AuthorTable } from "../../../core/kv/auth/author_table.ts";
import { heavy } from "../../support/heavy.ts";

/** Returns keys of which many are prefixes of others. */
function keysOf({ from, count }: { from: number; count: number }): Key[] {
  return Array.from(
    { length: count },
    (_, at) =>
      ((from + 7 * at) % 900).toString(3).replaceAll("0", "\0").replaceAll("2", "\xff") as Key,
  );
}

Deno.test(
  "the table of authors agrees with a plain map, and its views never change",
  heavy,
  async () => {
    const text = fc.tuple(fc.constantFrom("a", "\0", "\xff"), fc.constantFrom(0, 9, 255))
      .map(([character, length]) => character.repeat(length));
    const author = fc.record(
      { timeMs: fc.maxSafeNat(), token: text, address: text, requestId: text },
      { noNullPrototype: true },
    );
    const step = fc.record({
      from: fc.nat(900),
      count: fc.nat(600),
      author: fc.option(author, { freq: 3 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 8, maxLength: 8 }), (steps) => {
        const [table, model] = [new AuthorTable(), new Map<Key, Author>()];
        const views = steps.map(({ author, ...range }) => {
          const keys = keysOf(range);
          if (author === null) table.deleteAll(keys);
          for (const key of keys) {
            if (author === null) model.delete(key);
            else table.set(key, model.set(key, author).get(key)!);
          }
          for (const key of keys.slice(0, 20)) assertEquals(table.get(key), model.get(key));
          // Stores have been filled by this figure, so a higher one would make some full.
          const counted = [...model].map(([key, { token, address, requestId }]) =>
            200 + (key + token + address + requestId).length
          );
          assertEquals(table.memoryBytes, counted.reduce((sum, bytes) => sum + bytes, 0));
          return [table.view(), [...model].sort(([a], [b]) => a < b ? -1 : 1)] as const;
        });
        for (const [view, pairs] of views) {
          const found: [Key, Author][] = [];
          view.scan("" as Key, (key, author) => found.push([key, author]) > 0);
          assertEquals([view.size, found], [pairs.length, pairs]);
        }
      }),
      { numRuns: 20 },
    );
  },
);
