// Files written by a release: the data directories of three members, a backup, and responses of the
// nodes. Each set is one archive (golden_archive.ts).

import type { OpenOptions } from "@raftkv/embed";
import { until } from "../support/harness/until.ts";

/**
 * The sets of the key-value store. One that has the name of a commit was written by it. Of the others,
 * 6f5ffdb wrote `v1`, 25ac5b1 `v2`, 895fedd `v3`, b4d7fcf `v4`, 9f3dcf28 `v5`, 91275b95 `v6`,
 * 4d8c7c63 `v7`, be5f5d82 `v8`, 6ed4fffe `v9`, and 9d44e881 `v10`.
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
  "v11/da756572",
  "v11/154afb55",
];

/**
 * The ports of the members, which are part of their logs. No other test uses them, and the listener
 * on the first owns the others.
 */
export const GOLDEN_PORTS: readonly number[] = [32_000, 32_001, 32_002, 32_003, 32_004];

/** The sets of a program's own state machine, by the commit that wrote them, with their cluster versions. */
export const MACHINE_SETS: Readonly<Record<string, number>> = {
  "12989dbe": 1,
  "13c6f511": 7,
  "5a10da47": 10,
  "da756572": 11,
  "154afb55": 11,
};

/** The sets with a backup directory, a bucket, a restored store and a derived CA, by their commits. */
export const BACKUP_SETS: readonly string[] = ["154afb55"];

/** The port whose listener owns those of {@linkcode MACHINE_MEMBERS}. */
export const MACHINE_PORT = 32_010;

/** The URLs of the members of those sets, which are part of their logs. */
export const MACHINE_MEMBERS = {
  n1: "http://127.0.0.1:32011",
  n2: "http://127.0.0.1:32012",
  n3: "http://127.0.0.1:32013",
} as const;

/** The secret of those members, which is also the token of their operator. */
export const MACHINE_SECRET = "the-secret-of-the-journal";

/** Returns the options of one of those members, whose directory is in `root`. */
export function machineOptionsOf(id: string, root: string): OpenOptions {
  const members: Readonly<Record<string, string>> = MACHINE_MEMBERS;
  const listen = new URL(members[id]!).host;
  return {
    id,
    directory: `${root}/${id}`,
    listen,
    members,
    secret: MACHINE_SECRET,
    timeoutMs: 60_000,
  };
}

/** Listens on the port that owns those of a set. Waits for it, since another checkout may run the same test. */
export function reservePorts(port: number): Promise<Deno.Listener> {
  return until("the members' ports to be free", () => Deno.listen({ hostname: "127.0.0.1", port }));
}
