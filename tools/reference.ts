// Writes docs/reference.md and the field descriptions of /openapi.json: `deno task build reference`.

import { REFERENCE_PATH, referenceMarkdown } from "./docs_site/reference.ts";
import { DESCRIPTIONS_PATH, descriptionsModule } from "./field_descriptions.ts";

await write(DESCRIPTIONS_PATH, descriptionsModule());
await write(REFERENCE_PATH, await referenceMarkdown());

async function write(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(new URL(`../${path}`, import.meta.url), text);
  console.log(`Wrote ${path}`);
}
