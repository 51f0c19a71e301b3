// Builds the pages that every node serves, each into one module of the server: a package from JSR,
// a bundle and a binary have no files beside the program. `deno task build pages [NAME...]`.

import { PAGES } from "./build.ts";
import { writeModule } from "./page_module.ts";

for (const name of Deno.args.length > 0 ? Deno.args : PAGES.keys()) {
  const build = PAGES.get(name);
  if (build === undefined) {
    console.error(`Cannot build "${name}": The pages are ${[...PAGES.keys()].join(" and ")}`);
    Deno.exit(2);
  }
  await writeModule(name, await build());
}
