// Reads the clusters that earlier releases have written, for the runs of whole nodes that begin
// with one. `tests/compat/write_golden.ts` has recorded them.

import { gunzipSync } from "node:zlib";
import type { RecordedFiles, RecordingSource } from "@raftkv/sim-nodes";

const GOLDEN = new URL("../../tests/storage/golden/", import.meta.url);

const FOUNDERS = [1, 2, 3].map((number) => `n${number}=http://127.0.0.1:3200${number}`).join();

/** The settings of each recorded member, by the name of its directory. */
const FLAGS_BY_MEMBER = {
  n1: { id: "n1", cluster: FOUNDERS },
  n2: { id: "n2", cluster: FOUNDERS },
  n4: { join: "http://127.0.0.1:32001", replaces: "n3" },
};

/** The recorded stores below the oldest running version. A change of this list changes the runs. */
export const RECORDINGS: readonly RecordingSource[] = [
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
  "v10/5a10da47",
].map((name) => ({ name, read: () => readRecordedFiles(new URL(`${name}/`, GOLDEN)) }));

async function readRecordedFiles(set: URL): Promise<RecordedFiles> {
  const members = Object.entries(FLAGS_BY_MEMBER).map(async ([member, flags]) => {
    const directory = new URL(`${member}/`, set);
    const names = await Array.fromAsync(Deno.readDir(directory), ({ name }) => name);
    // The order of a directory's entries depends on the file system, and a run must not.
    const files = names.toSorted().map(async (name) => ({
      name: name.replace(/\.gz$/, ""),
      bytes: await readCompressed(new URL(name, directory)),
    }));
    return { flags, files: await Promise.all(files) };
  });
  return {
    members: await Promise.all(members),
    backup: await readCompressed(new URL("backup.gz", set)),
  };
}

async function readCompressed(file: URL): Promise<Uint8Array> {
  return new Uint8Array(gunzipSync(await Deno.readFile(file)));
}
