// Groups test files into jobs. The files of a job share their modules, which take longer to load than
// most tests to run. A file's job does not depend on the other files, so a new one moves none of them.

import { createHash } from "node:crypto";
import type { Tree } from "../../tools/tidy/tree.ts";

const OTHER_FOLDERS = "other folders";

/** The number of parts of each large folder, for about 20 files in a part. */
const PARTS: Readonly<Record<string, number>> = {
  "tests/cli": 4,
  "tests/client": 4,
  "tests/compat": 2,
  "tests/core": 6,
  "tests/process": 2,
  "tests/server": 11,
  "tests/sim": 3,
  "tests/storage": 2,
  "tests/tools": 2,
  "tests/transport": 2,
  [OTHER_FOLDERS]: 6,
};

/** A test file declares system tests if it imports their options, or has the name of one. */
const SYSTEM_TESTS = /\/support\/needs\.ts"|["`]\[system\] /;

/** The test files of one job. */
export interface Batch {
  readonly name: string;
  readonly files: readonly string[];
}

/** The size of jobs. */
export interface BatchOptions {
  /** Whether system tests run. Each file that declares some is then a job, with a time of its own. */
  readonly system: boolean;
  /** A job takes the files of up to this many parts. */
  readonly partsPerJob: number;
  /** Whether the folders of one or two parts share the jobs of `OTHER_FOLDERS`. */
  readonly mergesSmallFolders: boolean;
}

/** Divides test files by their folders below `tests/`, and large folders by a hash of the path. */
export function batchesOf(tree: Tree, options: BatchOptions): Batch[] {
  const groups = Map.groupBy(
    [...tree.keys()].sort(),
    (path) =>
      options.system && SYSTEM_TESTS.test(tree.get(path)!) ? path : jobNameOf(path, options),
  );
  return Array.from(groups, ([name, files]) => ({ name, files }));
}

function jobNameOf(path: string, { partsPerJob, mergesSmallFolders }: BatchOptions): string {
  const own = path.split("/", 2).join("/");
  const folder = mergesSmallFolders && (PARTS[own] ?? 1) <= 2 ? OTHER_FOLDERS : own;
  const count = Math.ceil((PARTS[folder] ?? 1) / partsPerJob);
  if (count === 1) return folder;
  const hash = createHash("sha256").update(path).digest().readUInt32BE();
  return `${folder} (${hash % count + 1} of ${count})`;
}
