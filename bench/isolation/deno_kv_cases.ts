// The most expensive legal and malformed requests of each operation of KV Connect.

import { serialize } from "node:v8";
import {
  ATOMIC_WRITE,
  ENCODING,
  MUTATION_TYPE,
  REQUEST_MAX,
  SNAPSHOT_READ,
  WATCH,
} from "@raftkv/core/kv-connect";
import { times } from "./store.ts";

/** The bodies for one path below a database. */
export interface DenoKvCase {
  readonly legal: readonly Uint8Array[];
  readonly malformed: readonly Uint8Array[];
}

/** Returns the cases by path. The reads expect what the legal writes have written. */
export function denoKvCases(): Readonly<Record<string, DenoKvCase>> {
  const set = (key: string, value: unknown) => ({
    key,
    value: { data: serialize(value), encoding: ENCODING.v8 },
    mutationType: MUTATION_TYPE.set,
  });
  const text = (part: string) => `\x02${part}\x00`;
  // The shortest part of a key is a boolean.
  const manyParts = (parts: number) =>
    times(REQUEST_MAX.mutations, (at) => set(text(`p${at}`) + "\x27".repeat(parts), at));
  const dense = times(
    REQUEST_MAX.watchedKeys,
    (at) => set(text(`d${at}`), times(30_000, () => [])),
  );
  const writes = {
    legal: [manyParts(250), dense.slice(0, 5), dense.slice(5), [
      set(text("e"), "\x01".repeat(1_000_000)),
    ]]
      .map((mutations) => ATOMIC_WRITE.encode({ mutations })),
    malformed: [manyParts(1_500), [...manyParts(250).slice(1), set("\xfe", 1)]]
      .map((mutations) => ATOMIC_WRITE.encode({ mutations })),
  };
  // Unknown fields, of which the last lacks its value.
  const unknownFields = new Uint8Array(1_500_001).fill(0x78);
  const longKey = "\x27".repeat(1_500_000);
  const versions = JSON.stringify({ supportedVersions: times(750_000, () => 3) });
  const encoder = new TextEncoder();
  return {
    "": {
      legal: [encoder.encode('{"supportedVersions":[1,2,3]}')],
      malformed: [encoder.encode(versions.slice(0, -1))],
    },
    "/atomic_write": writes,
    "/dry_run": writes,
    "/snapshot_read": {
      legal: [
        SNAPSHOT_READ.encode({
          ranges: [{ start: "\x00", end: "\xff", limit: REQUEST_MAX.entries }],
        }),
      ],
      malformed: [
        unknownFields,
        SNAPSHOT_READ.encode({ ranges: [{ start: longKey, end: "\xff", limit: 1 }] }),
      ],
    },
    "/watch": {
      legal: [WATCH.encode({ keys: dense })],
      malformed: [unknownFields, WATCH.encode({ keys: [{ key: longKey }] })],
    },
  };
}
