// The changes of texts that make a checkout ready for its tag.

import type { Tree } from "../tidy/tree.ts";

const CHANGELOG = "CHANGELOG.md";

/** A paragraph of a document with these words holds only until the first release. */
const UNPUBLISHED = /\bnot\s+published\b/;

/** A version as a manifest, a name of a package, file or image, a label or the code states it. */
const STATED_VERSION =
  /("version": "|@raftkv\/\w+@|raftkv[:-](?:[a-z]+-)?|image\.version="|RELEASE: string = ")(\d+\.\d+\.\d+)/g;

/** The files that state the version, besides manifests and documents. */
const VERSIONED = [
  "Dockerfile",
  "core/api/release.ts",
  "deno.json",
  "deno.lock",
  "deploy/kubernetes.yaml",
  "package.json",
];

/**
 * Returns the new text of each file that changes for a release. A second time it returns nothing.
 *
 * @throws {RangeError} if the version is malformed or lower, or the changelog does not describe it
 */
export function changesFor(tree: Tree, version: string): Map<string, string> {
  const root = JSON.parse(tree.get("deno.json")!);
  if (!/^(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)$/.test(version)) {
    throw new RangeError(`Cannot prepare "${version}": Expected a version such as 1.2.3`);
  }
  if (version.localeCompare(root.version, "en", { numeric: true }) < 0) {
    throw new RangeError(`Cannot prepare ${version}: It is lower than ${root.version}`);
  }
  const manifests = root.workspace.map((entry: string) => `${entry.slice("./".length)}/deno.json`);
  const withVersion = (text: string) =>
    text.replace(STATED_VERSION, (all, lead, old) => old === root.version ? lead + version : all);
  const preparedText = (path: string, text: string) => {
    if (path === CHANGELOG) return withHeading(text, version);
    if (path.endsWith(".md")) return withVersion(withoutNotices(text));
    return VERSIONED.includes(path) || manifests.includes(path) ? withVersion(text) : text;
  };
  return new Map(
    Array.from(tree, ([path, text]) => [path, preparedText(path, text)] as const)
      .filter(([path, text]) => text !== tree.get(path)),
  );
}

/**
 * Checks that a checkout is prepared for its own version. A package on JSR can never be changed.
 *
 * @throws {RangeError} if it is not
 */
export function requirePrepared(tree: Tree): void {
  const { version } = JSON.parse(tree.get("deno.json")!);
  const remedy = "run deno task release --prepare VERSION, and commit";
  for (const [path, text] of tree) {
    if (!path.endsWith(".md") || !UNPUBLISHED.test(text)) continue;
    throw new RangeError(`Cannot release: ${path} says "not published"; ${remedy}`);
  }
  if (headingsOf(tree.get(CHANGELOG) ?? "")[0] !== version) {
    throw new RangeError(`Cannot release: ${CHANGELOG} does not begin with ${version}; ${remedy}`);
  }
}

function withoutNotices(text: string): string {
  if (!UNPUBLISHED.test(text)) return text;
  const paragraphs = text.trimEnd().split("\n\n");
  return `${paragraphs.filter((paragraph) => !UNPUBLISHED.test(paragraph)).join("\n\n")}\n`;
}

function withHeading(changelog: string, version: string): string {
  const [first, ...others] = headingsOf(changelog);
  if (others.includes(version)) {
    throw new RangeError(`Cannot prepare ${version}: ${CHANGELOG} has it as an earlier release`);
  }
  if (first !== "Unreleased" && first !== version) {
    throw new RangeError(`Cannot prepare ${version}: Begin ${CHANGELOG} with "## Unreleased"`);
  }
  return changelog.replace(/^## .+/m, `## ${version}`);
}

function headingsOf(changelog: string): string[] {
  return changelog.match(/(?<=^## ).+/gm) ?? [];
}
