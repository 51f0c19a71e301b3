// The position of a file: its member of the workspace, and its path from the root. Everything is
// anchored at the workspace root, so that `tests/core/` is not taken for `core/`.

import { fileURLToPath } from "node:url";

/** The folders of production code. A nested member precedes the one around it. */
export const MEMBERS = [
  "client/denokv",
  "server/embed",
  "sim/nodes",
  "core",
  "storage",
  "transport",
  "client",
  "server",
  "cli",
  "sim",
  "web/dashboard",
  "web/playground",
] as const;

/** A folder of production code with rules of its own. */
export type Member = (typeof MEMBERS)[number];

/** A file of the workspace. */
export interface SourceFile {
  /** Path from the workspace root, with forward slashes. */
  readonly path: string;
  /** Its member, or `null` for tests, tools, documents and the façade. */
  readonly member: Member | null;
}

/** The workspace root, with a slash at its end. */
export const ROOT: string = slashes(fileURLToPath(new URL("../../", import.meta.url)));

/** Finds the place of a file; one outside the workspace has no member and keeps its full path. */
export function sourceFileOf(filename: string): SourceFile {
  const full = slashes(filename);
  if (!full.startsWith(ROOT)) return { path: full, member: null };
  const path = full.slice(ROOT.length);
  const member = MEMBERS.find((name) => path.startsWith(`${name}/`)) ?? null;
  return { path, member };
}

/** Whether the file is code that others read and run, not a test, a harness or a linked package. */
export function isProduction(place: SourceFile): boolean {
  if (place.path.startsWith("tools/links/")) return false;
  return place.member !== null ||
    /^(?:mod\.ts$|tools\/|tests\/gate\/)/.test(place.path);
}

function slashes(path: string): string {
  return path.replaceAll("\\", "/");
}
