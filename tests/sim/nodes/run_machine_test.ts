// Whole nodes with the state machine of a program.

import { checkSeed, runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "simulated full nodes with a custom state machine violate no invariant",
  heavy,
  () => runSeeds("machine", 1, 2),
);

Deno.test(
  "a node that crashes just after the storm is started again for the final check",
  heavy,
  async () => void await checkSeed("machine", 1353107),
);

Deno.test(
  "a stop cannot save the state if the disk has room again only after the last write",
  heavy,
  async () => void await checkSeed("machine", 960325),
);

Deno.test(
  "a leader whose snapshot did not fit serves writes soon after the disk has room again",
  heavy,
  async () => void await checkSeed("machine", 960886),
);
