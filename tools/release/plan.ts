// The packages of a release, and their order.

import { dirname } from "node:path";
import type { Tree } from "../tidy/tree.ts";

/** A package for JSR. */
export interface Package {
  readonly name: string;
  readonly version: string;
  /** Its folder with a slash at the end; empty for the root. */
  readonly folder: string;
}

/**
 * Returns the packages, each after those that it imports.
 *
 * @throws {RangeError} if versions differ, or the root does not pin a member: `deno publish` would
 * then write a range, and a later release could change a program that has pinned this one. Also if
 * a member lacks a copy of the licence: Deno adds none to a package that has a `license` field.
 */
export function planRelease(tree: Tree): Package[] {
  const read = (path: string) => JSON.parse(tree.get(path) ?? "{}");
  const root = read("deno.json");
  const members = new Map<string, Package>();
  expect("the version of package.json", [read("package.json").version, root.version]);
  for (const entry of root.workspace) {
    const folder = `${entry.slice("./".length)}/`;
    const { name, version, publish } = read(`${folder}deno.json`);
    if (publish === false) continue;
    expect(`the version of ${name}`, [version, root.version]);
    expect(`the import of ${name} in deno.json`, [root.imports[name], `jsr:${name}@${version}`]);
    if (tree.get(`${folder}LICENSE`) !== tree.get("LICENSE")) {
      throw new RangeError(`Cannot release: ${folder}LICENSE is not a copy of LICENSE`);
    }
    members.set(name, { name, version, folder });
  }

  const ordered: Package[] = [];
  function visit(name: string): void {
    const member = members.get(name);
    if (member === undefined) return;
    members.delete(name);
    importsOf(tree, member.folder).forEach(visit);
    ordered.push(member);
  }
  [...members.keys()].forEach(visit);
  return [...ordered, { name: root.name, version: root.version, folder: "" }];
}

/** Returns the packages that a member imports. A member inside its folder is no part of it. */
function importsOf(tree: Tree, folder: string): string[] {
  const memberOf = (path: string): string =>
    path === "." || tree.has(`${path}/deno.json`) ? `${path}/` : memberOf(dirname(path));
  return [...tree].filter(([path]) => path.endsWith(".ts") && memberOf(path) === folder)
    .flatMap(([, text]) => [...text.matchAll(/^(?! *\/?\*).*(?:from |import\()"(@raftkv\/\w+)/gm)])
    .map(([, name = ""]) => name).sort();
}

function expect(what: string, [found, wanted]: readonly [unknown, string]): void {
  if (found === wanted) return;
  throw new RangeError(`Cannot release: Expected ${wanted} as ${what}, found ${found}`);
}
