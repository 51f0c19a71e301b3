// Exported names that no file imports. They would make a reader look for users that do not exist.

import { MEMBERS } from "../lint/source_file.ts";
import { resolve } from "./imports.ts";
import { exportsOf, PUBLIC_ENTRY_POINTS } from "./packages.ts";
import type { Problem, Tree } from "./tree.ts";

/** An import or export of listed names. The programs in documents and strings are indented. */
const NAMED_REFERENCE = /\b(?:import|export) (?:type )?(?:\w+, )?\{([^{}]*)\} from "([^"]+)"/g;
/** A dynamic import, which may use any name that its file mentions. */
const DYNAMIC_IMPORT = /\bimport\(\s*"([^"]+)"/g;
/** A module that is used as a whole: as a table, as a program or by a bundler. */
const WHOLE_REFERENCE = /(?:\* as \w+ from |\bnew URL\(\s*)"([^"]+)"/g;

const EXPORT_LIST = /^export (?:type )?\{([^{}]*)\}/gm;
const EXPORTED_DECLARATION =
  /^export (?:async |abstract )?(?:const|let|function\*?|class|interface|type) (\w+)/gm;

/** Finds the names that a file of a package exports, and that no file or document imports from it. */
export function unusedExports(tree: Tree): (Problem & { readonly name: string })[] {
  const exports = exportsOf(tree);
  const publicFiles = PUBLIC_ENTRY_POINTS.map((name) => exports.get(name));
  const used = importedNames(tree);
  return [...tree].filter(([path]) => isPackageSource(path) && !publicFiles.includes(path))
    .flatMap(([path, text]) =>
      exportedNames(text).filter((name) => !used.has(`${path} ${name}`))
        .map((name) => ({ path, name, message: `Nothing imports ${name}` }))
    );
}

function isPackageSource(path: string): boolean {
  return MEMBERS.some((member) => path.startsWith(`${member}/`)) && /\.tsx?$/.test(path) &&
    !path.endsWith(".d.ts");
}

/** Returns each imported name after the path of its file and a space. */
function importedNames(tree: Tree): Set<string> {
  const exports = exportsOf(tree);
  const used = new Set<string>();
  for (const [path, text] of tree) {
    if (!/\.(?:tsx?|md)$/.test(path)) continue;
    const targetOf = (specifier: string) => resolve({ path, specifier, exports });
    const use = (specifier: string, names: readonly string[]) => {
      const target = targetOf(specifier);
      for (const name of names) used.add(`${target} ${name}`);
    };
    for (const [, list = "", specifier = ""] of text.matchAll(NAMED_REFERENCE)) {
      use(specifier, itemsOf(list).map(([name]) => name!));
    }
    for (const [, specifier = ""] of text.matchAll(DYNAMIC_IMPORT)) {
      use(specifier, text.match(/\w+/g)!);
    }
    for (const [, specifier = ""] of text.matchAll(WHOLE_REFERENCE)) {
      use(specifier, exportedNames(tree.get(targetOf(specifier)) ?? ""));
    }
  }
  return used;
}

function exportedNames(text: string): string[] {
  const listed = [...text.matchAll(EXPORT_LIST)].flatMap(([, list = ""]) => itemsOf(list));
  const declared = [...text.matchAll(EXPORTED_DECLARATION)].map(([, name]) => name!);
  return [...new Set([...listed.map((words) => words.at(-1)!), ...declared])];
}

/** Splits a list such as `a, type B as C` into `[["a"], ["B", "C"]]`. */
function itemsOf(list: string): string[][] {
  return list.split(",").map((item) => item.trim().replace(/^type /, "").split(" as "))
    .filter(([name]) => name !== "");
}
