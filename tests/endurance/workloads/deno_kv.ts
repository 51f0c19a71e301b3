// One program for Deno KV, through Deno's own client and through `@raftkv/denokv`, on the same
// keys.

/// <reference lib="deno.unstable" />

import { AssertionError } from "@std/assert";
import type { Value } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { openKv } from "@raftkv/denokv";
import type { Draw } from "../draw.ts";
import { unanswered } from "../checkers/failures.ts";
import { type Contents, digestOf, type Ledger } from "../checkers/ledger.ts";
import type { Workload } from "../workload.ts";

/** The largest value that Deno's client sends. */
const BUILT_IN_VALUE_BYTES_MAX = 65_536;
/** Errors of Deno's client that a fault explains (`docs/guides/deno-kv.md`). */
const BROKEN = /Writes are disabled|Unspecified write error|409|connection|body|stream/i;

/** `Deno.openKv(url)`. */
export const BUILT_IN_DENO_KV: Workload = {
  users: 2,
  pauseMs: 700,
  create: ({ ledger }) => ({
    async step({ draw, options }) {
      Deno.env.set("DENO_KV_ACCESS_TOKEN", options.token);
      using kv = await Deno.openKv(`${draw.pick(options.urls)}/deno/data`)
        .catch((error) => Promise.reject(unanswered(error)));
      const valueBytesMax = BUILT_IN_VALUE_BYTES_MAX;
      await visit(kv, { ledger, draw, valueBytesMax, mayRepeat: true }).catch((error) => {
        const isBroken = !(error instanceof AssertionError) && BROKEN.test(error.message);
        throw isBroken ? unanswered(error) : error;
      });
    },
  }),
};

/** `@raftkv/denokv`. */
export const OWN_DENO_KV: Workload = {
  users: 3,
  pauseMs: 1_000,
  create: ({ ledger }) => ({
    async step({ draw, connectOptions }) {
      await using kv = await openKv({ ...connectOptions, database: "data" });
      await visit(kv, { ledger, draw, valueBytesMax: LIMITS.valueBytesMax, mayRepeat: false });
    },
  }),
};

/** Returns the store's name for a key of plain strings in the database `data`. */
export function storeKeyOf(key: Deno.KvKey): string {
  return `deno/data/${key.map((part) => `'${String(part)}'`).join("/")}`;
}

/** Returns the revision in a versionstamp. */
export function revisionOf({ versionstamp }: { readonly versionstamp: string }): number {
  return parseInt(versionstamp.slice(0, 16), 16);
}

interface Visit {
  readonly ledger: Ledger;
  readonly draw: Draw;
  readonly valueBytesMax: number;
  /** Whether the client may apply a write without a check twice. */
  readonly mayRepeat: boolean;
}

/** Watches a folder's first key, writes the folder, waits for the watch, and lists the folder. */
async function visit(kv: Deno.Kv, { ledger, draw, ...client }: Visit): Promise<void> {
  const length = draw.chance(0.03) ? 1_000 : draw.pick([1, 2, 20]);
  const folder = `${length}-${draw.between(1, 2)}`;
  const watch = kv.watch<[Value]>([[folder, "0"]]).values();
  const next = async () => {
    const { done, value: entries } = await watch.next();
    if (done) throw new AssertionError("A watch ended by itself");
    for (const [key, version] of contentsOf(entries)) ledger.witness(key, version);
    return entries[0];
  };
  try {
    let seen = await next();
    const isChecked = draw.chance(0.5);
    const atomic = isChecked ? kv.atomic().check(seen) : kv.atomic();
    const changes = Array.from({ length }, (_, index) => {
      const value = drawValue(draw, Math.floor(client.valueBytesMax / length));
      atomic.set([folder, `${index}`], value);
      return { key: storeKeyOf([folder, `${index}`]), value };
    });
    if (client.mayRepeat && !isChecked) ledger.allowRepetitions(changes);
    const revision = await ledger.write(changes, async () => {
      const result = await atomic.commit();
      return result.ok ? revisionOf(result) : null;
    });
    while (seen.versionstamp === null || revisionOf(seen) < (revision ?? 0)) seen = await next();
  } finally {
    await watch.return?.();
  }
  const list = kv.list<Value>({ prefix: [folder] });
  await ledger.read({ prefix: storeKeyOf([folder]) }, () => Array.fromAsync(list).then(contentsOf));
}

/** Returns bytes up to the limit, or a value that stays below it in V8's wider encoding. */
function drawValue(draw: Draw, bytesMax: number): Value {
  if (draw.chance(0.5)) return draw.value(Math.floor(bytesMax / 3));
  return new TextEncoder().encode(draw.text(draw.size(bytesMax)));
}

function contentsOf(entries: readonly Deno.KvEntryMaybe<Value>[]): Contents {
  return new Map(
    entries.filter((entry) => entry.versionstamp !== null).map((entry) => [
      storeKeyOf(entry.key),
      { digest: digestOf(entry.value), revision: revisionOf(entry) },
    ]),
  );
}
