// Registers the tests of the files in `TEST_FILES`. Given several files, `deno test` would load all
// modules again for each of them.

import * as fc from "fast-check";

// The same commit gets the same inputs. `deno task test:only` draws new ones each time.
fc.configureGlobal({ seed: 1 });

const root = new URL("../../", import.meta.url);
for (const path of Deno.env.get("TEST_FILES")!.split(",")) {
  await import(new URL(path, root).href);
}
