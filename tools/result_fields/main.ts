// Copies the fields of results from the table of operations to their types: `deno task build fields`.

import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { outdatedSources } from "./declarations.ts";
import { readTree } from "../tidy/tree.ts";

for (const [path, source] of await outdatedSources(readTree(new URL("../../", import.meta.url)))) {
  Deno.writeTextFileSync(CHECKOUT + path, source);
  console.log(`Wrote ${path}`);
}
