// Reads the list of files that `deno publish --dry-run` prints.

/** Sources of a member, or of the root; manifests; documents that belong to a package. */
const BELONGS =
  /^(?:(?:(?:core|storage|transport|server|client|cli|sim|denokv|embed)\/(?:[a-z0-9_]+\/)*[a-z0-9_]+(?:\.d)?\.ts)|mod\.ts|(?:[a-z]+\/)?deno\.json|(?:[a-z]+\/)?(?:README\.md|LICENSE)|CHANGELOG\.md|(?:core|storage|transport|server)\/DECISIONS\.md|client\/DESIGN\.md|core\/kv\/snapshot\/FORMAT\.md|core\/raft\/(?:README|RULES)\.md|(?:storage|server\/backups)\/FORMAT\.md|storage\/vfs\/README\.md|transport\/PROTOCOL\.md)$/;

/** The files of a listing, from the root of the repository. */
export function filesListed(listing: string, root: URL): readonly string[] {
  const lines = listing.matchAll(/^\s+(file:\/\/\S+) \([\d.]+[KM]?B\)\s*$/gm);
  return [...lines].map(([, file = ""]) => file.replace(root.href, ""));
}

/** Those that belong into no package: tests, data, whatever lies about. */
export function straysOf(files: readonly string[]): readonly string[] {
  return files.filter((file) => !BELONGS.test(file));
}
