// Files written by a release: the data directories of three members, a backup, and responses of the
// nodes. The files are compressed, because the log is preallocated with zeros. `LOCK` and `reserve`
// are left out: a node creates them anew, and they hold no data.

/** Directory of the sets, with one folder for each version of the state. */
export const GOLDEN: URL = new URL("../storage/golden/", import.meta.url);

/**
 * The sets. One that has the name of a commit was written by it. Of the others, 6f5ffdb wrote `v1`,
 * 25ac5b1 `v2`, 895fedd `v3`, b4d7fcf `v4`, 9f3dcf28 `v5`, 91275b95 `v6`, 4d8c7c63 `v7`, be5f5d82 `v8`,
 * 6ed4fffe `v9`, and 9d44e881 `v10`.
 * In `large_replies`, snapshots and backup have frames that 25ac5b1 itself cannot read.
 */
export const GOLDEN_SETS: readonly string[] = [
  "v1/cluster",
  "v2/cluster",
  "v2/large_replies",
  "v3/cluster",
  "v4/cluster",
  "v4/12989dbe",
  "v5/cluster",
  "v6/cluster",
  "v7/cluster",
  "v7/13c6f511",
  "v8/cluster",
  "v9/cluster",
  "v10/cluster",
  "v10/afd0609d",
  "v10/b1d75142",
  "v10/7b6b5809",
  "v10/92b887b7",
  "v10/0a7fc4dc",
  "v10/7152ec6f",
  "v10/5a10da47",
];

/**
 * The ports of the members, which are part of their logs. No other test uses them, and the listener
 * on the first owns the others.
 */
export const GOLDEN_PORTS: readonly number[] = [32_000, 32_001, 32_002, 32_003, 32_004];

const EMPTY: ReadonlySet<string> = new Set(["LOCK", "reserve"]);

/** Writes the files of a directory, compressed, into another. */
export async function pack(from: string, to: string): Promise<void> {
  await Deno.mkdir(to, { recursive: true });
  for await (const { name } of Deno.readDir(from)) {
    if (!EMPTY.has(name)) await packFile(`${from}/${name}`, `${to}/${name}.gz`);
  }
}

/** Writes a file, compressed. */
export async function packFile(from: string, to: string): Promise<void> {
  await copy(from, { to, through: new CompressionStream("gzip") });
}

/** Restores a directory that {@linkcode pack} wrote. */
export async function unpack(from: string, to: string): Promise<void> {
  await Deno.mkdir(to, { recursive: true, mode: 0o700 });
  for await (const { name } of Deno.readDir(from)) {
    await unpackFile(`${from}/${name}`, `${to}/${name.replace(/\.gz$/, "")}`);
  }
}

/** Restores a file that {@linkcode packFile} wrote. */
export async function unpackFile(from: string, to: string): Promise<void> {
  await copy(from, { to, through: new DecompressionStream("gzip") });
}

async function copy(
  from: string,
  { to, through }: {
    readonly to: string;
    readonly through: TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>;
  },
): Promise<void> {
  using source = await Deno.open(from);
  const target = await Deno.open(to, { write: true, createNew: true, mode: 0o600 });
  await source.readable.pipeThrough(through).pipeTo(target.writable);
}
