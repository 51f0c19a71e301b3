// Every name that a package of an earlier release exports is still exported, and a value is still one.
// The names.txt of a release has the names that it added; none ever leaves it. A new name is a promise
// too, so it must be listed in promised/unreleased/names.txt. Entry points whose names end in
// `/internal` promise nothing.

import { assertEquals, assertGreater } from "@std/assert";
import { runOrThrow } from "../../tools/run.ts";
import { promisedBy, RELEASES } from "./release.ts";

/** The names of one entry point of a package. */
interface Exported {
  readonly specifier: string;
  readonly values: readonly string[];
  readonly types: readonly string[];
}

const PROMISED: readonly Exported[] = [...RELEASES, "unreleased"].flatMap((release) =>
  readNames(Deno.readTextFileSync(promisedBy(release, "names.txt")))
);

Deno.test("every exported name of an earlier release is still exported", async () => {
  assertGreater(PROMISED.length, 20);
  const documented = await exportedNames();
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

Deno.test("every public export is listed in a names.txt file", async () => {
  const added: string[] = [];
  for (const [specifier, names] of await exportedNames()) {
    const listed = PROMISED.filter((each) => each.specifier === specifier)
      .flatMap(({ values, types }) => [...values, ...types]);
    added.push(...[...names.difference(new Set(listed))].map((name) => `${specifier}: ${name}`));
  }
  assertEquals(
    added,
    [],
    "Export these from ./internal, or list them in promised/unreleased/names.txt",
  );
});

Deno.test("deno doc marks low-level names as deprecated in the root module, but not in @raftkv/server", async () => {
  const root = (await documentedSymbols(["@raftkv/raftkv"])).get("@raftkv/raftkv") ?? [];
  const server = (await publicSymbols()).get("@raftkv/server") ?? [];
  const deprecated = new Set(root.filter(isDeprecated).map(({ name }) => name));
  const accidental = ["incrementFields", "variableOf", "recoveredMembers", "brand", "NodeConfig"];
  assertEquals(accidental.filter((name) => !deprecated.has(name)), []);
  assertEquals(["RaftKV", "connect", "ConfigError"].filter((name) => deprecated.has(name)), []);
  assertEquals(server.filter(isDeprecated).filter(({ name }) => name !== "brand"), []);
});

/** An exported name, as `deno doc` describes it. */
interface DocumentedSymbol {
  readonly name: string;
  readonly declarations: readonly {
    readonly jsDoc?: { readonly tags?: readonly { readonly kind: string }[] };
  }[];
}

function isDeprecated({ declarations }: DocumentedSymbol): boolean {
  return declarations.some(({ jsDoc }) => jsDoc?.tags?.some(({ kind }) => kind === "deprecated"));
}

let publicOnce: ReturnType<typeof documentedSymbols> | undefined;

/** Returns the symbols of each public entry point. */
function publicSymbols(): ReturnType<typeof documentedSymbols> {
  return publicOnce ??= documentedSymbols(publicEntryPoints());
}

/** Returns the names of each public entry point. */
async function exportedNames(): Promise<ReadonlyMap<string, Set<string>>> {
  const entries = [...await publicSymbols()];
  return new Map(
    entries.map(([specifier, symbols]) => [specifier, new Set(symbols.map(({ name }) => name))]),
  );
}

/** The fields of a `deno.json` that say what it publishes. */
interface Manifest {
  readonly name: string;
  readonly exports: string | Readonly<Record<string, string>>;
  readonly publish?: false | object;
  readonly workspace?: readonly string[];
}

function publicEntryPoints(): readonly string[] {
  const manifestOf = (member: string): Manifest =>
    JSON.parse(Deno.readTextFileSync(new URL(`../../${member}/deno.json`, import.meta.url)));
  const published = [".", ...manifestOf(".").workspace ?? []].map(manifestOf)
    .filter(({ publish }) => publish !== false);
  return published.flatMap(({ name, exports }) =>
    (typeof exports === "string" ? ["."] : Object.keys(exports))
      .filter((path) => !path.endsWith("/internal")).map((path) => name + path.slice(1))
  );
}

/** Returns the exported symbols that `deno doc` lists, types included. */
async function documentedSymbols(
  specifiers: readonly string[],
): Promise<ReadonlyMap<string, readonly DocumentedSymbol[]>> {
  const urls = specifiers.map((specifier) => import.meta.resolve(specifier));
  const json = await runOrThrow(Deno.execPath(), ["doc", "--json", ...new Set(urls)]);
  const { nodes }: { nodes: Record<string, { symbols: readonly DocumentedSymbol[] }> } = JSON.parse(
    json,
  );
  return new Map(urls.map((url, at) => [specifiers[at] ?? "", nodes[url]?.symbols ?? []]));
}

/**
 * Parses the list of names: an entry point is not indented, and its names follow after `values:`
 * and `types:`.
 */
function readNames(text: string): readonly Exported[] {
  return text.trimEnd().split(/\n(?=\S)/).filter(Boolean).map((section) => {
    const after = (kind: string) =>
      new RegExp(`${kind}: ([^:]+)(?:\n  \\w|$)`).exec(section)?.[1]?.trim().split(/\s+/) ?? [];
    const [specifier = ""] = section.split("\n");
    return { specifier, values: after("values"), types: after("types") };
  });
}
