import { checkSeed, runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "simulated full nodes keep serving requests while their disks and links stay slow",
  heavy,
  () => runSeeds("liveness", 1, 2),
);

Deno.test(
  "writes on slow disks succeed while both members of a majority compact their logs",
  heavy,
  async () => void await checkSeed("liveness", 960260),
);

Deno.test(
  "a node whose reads all hang leads on, and reports that its backups fail",
  heavy,
  async () => void await checkSeed("liveness", 1354131),
);
