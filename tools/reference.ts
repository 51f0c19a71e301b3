// `deno task build reference`: writes the field descriptions of /openapi.json, the types of the API
// and docs/reference.md.

import { DESCRIPTIONS_PATH, descriptionsModule } from "./field_descriptions.ts";

await write(DESCRIPTIONS_PATH, descriptionsModule());
// These modules import the descriptions, so they are loaded once those are written.
const { API_TYPES_PATH, apiTypesModule } = await import("./api_types/module.ts");
await write(API_TYPES_PATH, apiTypesModule());
const { REFERENCE_PATH, referenceMarkdown } = await import("./docs_site/reference.ts");
await write(REFERENCE_PATH, await referenceMarkdown());

async function write(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(new URL(`../${path}`, import.meta.url), text);
  console.log(`Wrote ${path}`);
}
