/**
 * Registers the tests of the files in `TEST_FILES`. Given several files, `deno test` would load all
 * modules again for each of them.
 *
 * @module
 */

const root = new URL("../../", import.meta.url);
for (const path of Deno.env.get("TEST_FILES")!.split(",")) {
  await import(new URL(path, root).href);
}
