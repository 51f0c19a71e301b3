// A workspace with the product of one checkout and the tests of a release. Each name and path by which
// a test reaches the product leads to that checkout's code, also in the processes that the test starts.

import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { exportsOf } from "../../../tools/tidy/packages.ts";
import { readTree, type Tree } from "../../../tools/tidy/tree.ts";
import { movedPath, pathIn } from "./moves.ts";
import { comesFromRelease } from "./selection.ts";

/** The folder with the release's own product, which only borrowed modules lead to. */
const BORROWED = ".borrowed";

/** The files of a commit or a working tree. */
export interface Checkout {
  readonly directory: string;
  readonly tree: Tree;
}

/** The sources of a workspace. */
export interface WorkspaceParts {
  readonly product: Checkout;
  readonly release: Checkout;
  /** The private modules that the tests get from their own release. */
  readonly borrowed: ReadonlySet<string>;
}

/** Reads the files below a directory. */
export function readCheckout(directory: string): Checkout {
  return { directory, tree: readTree(pathToFileURL(join(directory, "/"))) };
}

/** Returns the directory of the workspace for the release in a directory. */
export function workspaceOf(releaseDirectory: string): string {
  return `${releaseDirectory}-workspace`;
}

/** Writes a workspace into a directory. */
export function writeWorkspace(directory: string, parts: WorkspaceParts): void {
  const { product, release } = parts;
  const place = (path: string) => {
    Deno.mkdirSync(dirname(join(directory, path)), { recursive: true });
    return join(directory, path);
  };
  for (const path of product.tree.keys()) {
    if (!comesFromRelease(path)) Deno.copyFileSync(join(product.directory, path), place(path));
  }
  for (const [path, text] of release.tree) {
    if (comesFromRelease(path)) {
      Deno.copyFileSync(join(release.directory, path), place(path));
    } else if (/\.[jt]s$/.test(path)) {
      // Checking the old product would take as long as checking today's, and show nothing.
      Deno.writeTextFileSync(place(`${BORROWED}/${path}`), `// @ts-nocheck\n${text}`);
    }
  }
  Deno.writeTextFileSync(join(directory, "deno.json"), JSON.stringify(configOf(parts)));
}

/** Returns the product's configuration, in which old code keeps its npm packages and borrowed modules. */
function configOf({ product, release, borrowed }: WorkspaceParts): object {
  const [config, old] = [product, release].map(({ tree }) => JSON.parse(tree.get("deno.json")!));
  const packages = Object.entries<string>({ ...old.imports, ...old.scopes?.["./"] })
    .filter(([, target]) => target.startsWith("npm:"));
  const modules = [...borrowed].map((path) => [`./${path}`, `./${BORROWED}/${path}`]);
  const members = [...exportsOf(release.tree)].filter(([name]) => name.startsWith("@raftkv/"))
    .map(([name, path]) => [name, `./${BORROWED}/${path}`]);
  // The product's fakes import the harness by the paths of their own checkout.
  const moved = [...product.tree.keys()]
    .filter((path) => comesFromRelease(path) && !release.tree.has(path))
    .map((path) => [`./${path}`, `./${pathIn(release.tree, movedPath(path))}`]);
  const ofTests = Object.fromEntries([...packages, ...modules, ...moved]);
  const scopes = {
    ...config.scopes,
    "./examples/": ofTests,
    "./tests/": ofTests,
    [`./${BORROWED}/`]: Object.fromEntries([...packages, ...members]),
  };
  // A test may start a program with this configuration to see it run without unstable features.
  return { ...config, scopes, unstable: old.unstable, lock: config.lock && { frozen: false } };
}
