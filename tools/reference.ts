// Writes docs/reference.md: `deno task build reference`.

import { REFERENCE_PATH, referenceMarkdown } from "./docs_site/reference.ts";

await Deno.writeTextFile(
  new URL(`../${REFERENCE_PATH}`, import.meta.url),
  await referenceMarkdown(),
);
console.log(`Wrote ${REFERENCE_PATH}`);
