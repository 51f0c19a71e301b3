// Checks whether the name of a key is safe to use as a path within a folder.

import { pathAndAncestorFolders } from "../../sources/folder.ts";
import { utf8ByteLength } from "../../sources/stored_form.ts";

/** The maximum length of one path component on common file systems. */
const PATH_COMPONENT_BYTES_MAX = 255;

/**
 * Path components that are unsafe on Windows: those with a separator, a stream marker or another
 * reserved character, those with an ending that Windows drops, and 8.3 short names, which may stand
 * for a hidden file.
 */
const WINDOWS_UNSAFE_NAME_PATTERN = /[\\:*?"<>|\p{Cc}]|[. ]$|~\d/u;
const WINDOWS_DEVICE_NAME_PATTERN =
  /^(?:con|conin\$|conout\$|prn|aux|nul|(?:com|lpt)[\d¹²³]) *(?:\.|$)/i;

/** Whether one part of a path is hidden. HFS+ ignores some invisible characters before the full stop. */
export function isHidden(part: string): boolean {
  return /^\p{Default_Ignorable_Code_Point}*\./u.test(part);
}

/** Returns why a slash-separated name cannot be used as the path of a file; null if it can. */
export function whyFileNameIsUnsafe(name: string, os: string = Deno.build.os): string | null {
  const parts = name.split("/");
  if (name.startsWith("/")) return "its name begins with a slash, which PREFIX may lack";
  if (parts.includes("")) return "its name has an empty part";
  if (parts.includes("..")) return "its name would leave the folder";
  if (parts.some(isHidden)) return "its name is hidden";
  if (!name.isWellFormed()) return "its name is not UTF-8";
  if (name.includes("\0")) return "its name has a NUL";
  if (parts.some((part) => utf8ByteLength(part) > PATH_COMPONENT_BYTES_MAX)) {
    return "its name is too long";
  }
  const isSpecial = (part: string) =>
    WINDOWS_UNSAFE_NAME_PATTERN.test(part) || WINDOWS_DEVICE_NAME_PATTERN.test(part);
  return os === "windows" && parts.some(isSpecial) ? "its name is special on Windows" : null;
}

/**
 * Normalizes the case and Unicode form of a name. Names with the same result may be the same file
 * on some file systems.
 */
export function foldedName(name: string): string {
  return name.toUpperCase().toLowerCase().normalize();
}

/** Returns `a` and `a/b` for `a/b/c`. */
export function ancestorFoldersOf(name: string): string[] {
  return pathAndAncestorFolders(name).slice(0, -1).map((folder) => folder.slice(0, -1));
}
