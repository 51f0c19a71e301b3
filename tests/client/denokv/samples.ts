// Keys and values of every kind.

/// <reference lib="deno.unstable" />

const cycle: unknown[] = [];
cycle.push(cycle);

const SAMPLES: readonly (readonly [Deno.KvKeyPart, unknown])[] = [
  ["\ufeffa\0é😀/", { name: "Ada", scores: [1, 2.5, null] }],
  ["", undefined],
  [Uint8Array.of(0, 255), Uint8Array.of(255, 16, 0)],
  [new Uint8Array(), new Uint8Array()],
  [-0, new Deno.KvU64(2n ** 64n - 1n)],
  [NaN, new Map([[new Date(7), new Set([/a/gu])]])],
  [-1.5, { samples: Int16Array.of(-1, 2), buffer: new ArrayBuffer(200) }],
  [0n, -(2n ** 70n)],
  [-(2n ** 70n), cycle],
  [256n, "\ud800"],
  [false, null],
  [true, -0],
];

/** The number of keys that {@linkcode fillWithSamples} writes. */
export const SAMPLE_COUNT: number = SAMPLES.length;

/** Writes the samples below `["sample"]`. */
export async function fillWithSamples(kv: Deno.Kv): Promise<void> {
  const write = kv.atomic();
  for (const [part, value] of SAMPLES) write.set(["sample", part], value);
  await write.commit();
}

/** Returns all keys and values as text. */
export function contentOf(kv: Deno.Kv): Promise<string[]> {
  return Array.fromAsync(
    kv.list({ prefix: [] }),
    ({ key, value }) => Deno.inspect([key, value], { depth: 9 }),
  );
}
