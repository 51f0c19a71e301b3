// The file with every round of a run, as `results/` keeps it.

import type { Setup } from "./setup.ts";
import type { Scale } from "./suite.ts";
import type { Row } from "./table.ts";

/** The rows of one setup. */
export interface Table {
  readonly setup: Setup;
  readonly rows: Row[];
}

/** Writes `result.json` into a directory, with the date and the machine. */
export async function writeResult(
  directory: string,
  { tables, versions, scale }: {
    readonly tables: readonly Table[];
    readonly versions: Readonly<Record<string, string>>;
    readonly scale: Partial<Scale>;
  },
): Promise<void> {
  await Deno.mkdir(directory, { recursive: true });
  const about = {
    date: new Date().toISOString(),
    versions: { deno: Deno.version.deno, ...versions },
    cores: navigator.hardwareConcurrency,
    system: Deno.osRelease(),
    scale,
  };
  await Deno.writeTextFile(
    `${directory}/result.json`,
    JSON.stringify({ about, tables }, null, 2) + "\n",
  );
}
