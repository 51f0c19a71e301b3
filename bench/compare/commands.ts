// The command lines of the systems, as they are installed.

import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { bulkKey, fill } from "./bulk.ts";
import { keyOf, timeOf, VALUE } from "./load.ts";
import { inTurn, Samples } from "./samples.ts";
import type { Field } from "./suite.ts";
import type { System } from "./system.ts";
import type { Row } from "./table.ts";

/** The runs of a short command in each round. */
const RUNS = 5;

/** Measures a `get` of each system, and RaftKV's import. */
export async function* commandRows({ starts, scale, onStep }: Field): AsyncGenerator<Row> {
  await using clusters = new AsyncDisposableStack();
  const systems: System[] = [];
  for (const start of starts) systems.push(clusters.use(await start()));
  const gets = new Samples();
  onStep("One get from the command line");
  for (const system of systems) await (await system.leader()).put(keyOf(1), VALUE);
  // The first run fills the caches.
  for (let run = 0; run <= RUNS * scale.rounds; run++) {
    for (const system of inTurn(systems, run)) {
      const seconds = await system.command(["get", keyOf(1)]);
      if (run > 0 && seconds !== undefined) gets.add(system.name, 1_000 * seconds);
    }
  }
  yield gets.row({ work: "One `get`", unit: "ms" });
  yield* await importRows(systems.filter(({ name }) => name !== "etcd"), { scale, onStep });
}

async function importRows(
  systems: readonly System[],
  { scale, onStep }: Omit<Field, "starts">,
): Promise<Row[]> {
  using directory = new TemporaryDirectory();
  const [path, count] = [`${directory.path}/pairs.ndjson`, scale.imported];
  const lineOf = (at: number) => `${JSON.stringify({ key: bulkKey(at), value: VALUE })}\n`;
  await Deno.writeTextFile(path, Array.from({ length: count }, (_, at) => lineOf(at)).join(""));
  const [imported, written] = [new Samples(), new Samples()];
  for (let round = 0; round <= scale.rounds; round++) {
    onStep(`Importing ${count} keys, round ${round} of ${scale.rounds}`);
    for (const system of inTurn(systems, round)) {
      const importSeconds = await system.command!(["import", path, "--yes"])!;
      const writeSeconds = await timeOf(() => fill(system, count));
      if (round === 0) continue;
      imported.add(system.name, count / importSeconds);
      written.add(system.name, count / writeSeconds);
    }
  }
  const label = `${count.toLocaleString("en-US")} keys`;
  return [
    imported.row({ work: `\`raftkv import\` of ${label}`, unit: "1/s" }),
    written.row({ work: "The same keys in plain transactions", unit: "1/s" }),
  ];
}
