// Every name that a package of an earlier release exports is still exported, and a value is still one.
// The names.txt of a release has the names that it added; none ever leaves it.

import { assert, assertEquals, assertGreater } from "@std/assert";
import { promisedBy, RELEASES } from "./release.ts";

/** The names of one entry point of a package. */
interface Exported {
  readonly specifier: string;
  readonly values: readonly string[];
  readonly types: readonly string[];
}

const PROMISED: readonly Exported[] = RELEASES.flatMap((release) =>
  readNames(Deno.readTextFileSync(promisedBy(release, "names.txt")))
);

Deno.test("every exported name of an earlier release is still exported", async () => {
  assertGreater(PROMISED.length, 20);
  const documented = await documentedNames(PROMISED.map(({ specifier }) => specifier));
  const missing: string[] = [];
  for (const { specifier, values, types } of PROMISED) {
    const exported: object = await import(specifier);
    const names = documented.get(specifier);
    missing.push(
      ...values.filter((name) => !Object.hasOwn(exported, name)).map((name) =>
        `${specifier}: value ${name}`
      ),
      ...types.filter((name) => names?.has(name) !== true).map((name) =>
        `${specifier}: type ${name}`
      ),
    );
  }
  assertEquals(missing, []);
});

/** Returns the exported names that `deno doc` lists, types included. */
async function documentedNames(
  specifiers: readonly string[],
): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const urls = specifiers.map((specifier) => import.meta.resolve(specifier));
  const command = new Deno.Command(Deno.execPath(), { args: ["doc", "--json", ...new Set(urls)] });
  const { success, stdout, stderr } = await command.output();
  assert(success, new TextDecoder().decode(stderr));
  const { nodes }: { nodes: Record<string, { symbols: readonly { readonly name: string }[] }> } =
    JSON.parse(new TextDecoder().decode(stdout));
  return new Map(urls.map((url, at) => [
    specifiers[at] ?? "",
    new Set(nodes[url]?.symbols.map(({ name }) => name)),
  ]));
}

/**
 * Parses the list of names: an entry point is not indented, and its names follow after `values:`
 * and `types:`.
 */
function readNames(text: string): readonly Exported[] {
  return text.trimEnd().split(/\n(?=\S)/).map((section) => {
    const after = (kind: string) =>
      new RegExp(`${kind}: ([^:]+)(?:\n  \\w|$)`).exec(section)?.[1]?.trim().split(/\s+/) ?? [];
    const [specifier = ""] = section.split("\n");
    return { specifier, values: after("values"), types: after("types") };
  });
}
