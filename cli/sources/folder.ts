// The files of a folder as keys and values.

import { readdirSync, readlinkSync, statSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { RawValue } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { decodeText, TEXT_FILE_BYTES_MAX } from "@raftkv/server/text";
import { CommandFailure, reasonOf } from "../failures.ts";
import { checkJson } from "../parse/json_check.ts";
import { printable } from "../terminal/printable.ts";
import { toTextOrBase64Value } from "./pair.ts";
import { withPasteHints } from "./pasted_text.ts";
import { OPERATION_OVERHEAD_BYTES, utf8ByteLength } from "./stored_form.ts";

/** The largest JSON of a value that fits in a request together with any key. */
const ESCAPED_VALUE_BYTES_MAX = LIMITS.requestBytesMax - 13 * LIMITS.keyBytesMax -
  OPERATION_OVERHEAD_BYTES;

/**
 * The symbolic link to the current version of a Kubernetes volume. An update switches this link,
 * then adds and removes the links of single files next to it, and finally deletes the old version.
 */
const KUBERNETES_DATA_LINK = "..data";
const READ_ATTEMPTS_MAX = 5;

/** The contents of a folder. Names are paths within it, with slashes, and those of folders end in one. */
export interface FolderContents {
  readonly values: ReadonlyMap<string, RawValue>;
  /** The hidden and the excluded files and folders, which were not read. */
  readonly leftOut: readonly string[];
  /** The subfolders that are empty, apart from hidden and excluded entries. */
  readonly empty: readonly string[];
}

/** A file or folder in the source. */
interface FileOrFolderToVisit {
  /** The path as the user would write it, for messages. */
  readonly path: string;
  /** The path relative to the source folder, with slashes; empty for the source folder itself. */
  readonly name: string;
  /** The real paths of the folders that lead to it, beginning with the source. */
  readonly ancestors: readonly string[];
}

/**
 * Reads all files that are neither hidden nor excluded. If a link switches to another version of the
 * folder meanwhile, as with Kubernetes and git-sync, it begins again, for up to `READ_ATTEMPTS_MAX`
 * reads.
 *
 * @throws {CommandFailure} if a file cannot be read, or a link leaves the folder
 */
export function readFolder(path: string, isExcluded: (name: string) => boolean): FolderContents {
  for (let reads = 0; reads < READ_ATTEMPTS_MAX; reads++) {
    const reader = new FolderReader(path, isExcluded);
    try {
      reader.visit({ path, name: "", ancestors: [] });
      if (reader.hasOneVersion()) return reader;
    } catch (error) {
      if (reader.hasOneVersion()) throw error;
    }
  }
  throw fileNotReadableFailure(
    path,
    "A link keeps switching the folder to new versions during the read",
  );
}

/** Returns `a/`, `a/b/` and `a/b/c` for `a/b/c`. */
export function pathAndAncestorFolders(name: string): string[] {
  return [...Array.from(name.matchAll(/\//g), ({ index }) => name.slice(0, index + 1)), name];
}

/** Reads a folder tree once, and detects whether a link switched it to another version meanwhile. */
class FolderReader implements FolderContents {
  readonly values = new Map<string, RawValue>();
  readonly leftOut: string[] = [];
  readonly empty: string[] = [];
  readonly #isExcluded: (name: string) => boolean;
  /**
   * For the source path and each Kubernetes `..data` link, its real path before the first read
   * through it.
   */
  readonly #versions = new Map<string, string | null>();

  constructor(path: string, isExcluded: (name: string) => boolean) {
    this.#isExcluded = isExcluded;
    this.#versions.set(path, realPathOrNull(path));
  }

  /** Whether no link has switched since the pass began. */
  hasOneVersion(): boolean {
    return this.#versions.entries().every(([link, real]) => realPathOrNull(link) === real);
  }

  visit(item: FileOrFolderToVisit): void {
    const { path, name, ancestors } = item;
    let children: FileOrFolderToVisit[] = [];
    try {
      const real = Deno.realPathSync(path);
      checkSymlinkTarget(real, ancestors);
      const { isDirectory, isFile, size } = Deno.statSync(real);
      if (isFile) this.values.set(name, readFileAsValue(real, { name, size }));
      else if (isDirectory) children = this.#childrenOf(item, real);
      else throw new Error("It is neither a file nor a folder");
    } catch (error) {
      const isMissing = error instanceof Deno.errors.NotFound;
      throw fileNotReadableFailure(
        path,
        isMissing ? "It is a link to nothing, or its name is not UTF-8" : reasonOf(error),
      );
    }
    for (const child of children) this.visit(child);
  }

  #childrenOf(
    { path, name: own, ancestors }: FileOrFolderToVisit,
    real: string,
  ): FileOrFolderToVisit[] {
    const children: FileOrFolderToVisit[] = [];
    for (const [child, childPath] of this.#entriesOf(path)) {
      const name = own === "" ? child : `${own}/${child}`;
      const listed = isFolder(childPath) ? `${name}/` : name;
      if (child.startsWith(".") || this.#isExcluded(listed)) this.leftOut.push(listed);
      else children.push({ path: childPath, name, ancestors: [...ancestors, real] });
    }
    if (children.length === 0 && own !== "") this.empty.push(`${own}/`);
    return children;
  }

  /** Returns the path of each entry by its name. A volume's own entries come from its present version. */
  #entriesOf(path: string): Map<string, string> {
    const entriesIn = (folder: string) =>
      readdirSync(folder).sort().map((name) => [name, join(folder, name)] as const);
    const link = join(path, KUBERNETES_DATA_LINK);
    const version = realPathOrNull(link);
    if (version === null || !isFolder(version)) return new Map(entriesIn(path));
    this.#versions.set(link, version);
    const others = entriesIn(path).filter(([name, entry]) =>
      !name.startsWith("..") && !isKubernetesVolumeLink(entry, name)
    );
    return new Map([...entriesIn(link), ...others]);
  }
}

function fileNotReadableFailure(path: string, reason: string): CommandFailure {
  const message = `Cannot read "${printable(path)}": ${printable(reason)}; nothing was changed`;
  return new CommandFailure(message, { code: "file_not_readable" });
}

/** Returns a path without its links; null if it leads nowhere. */
export function realPathOrNull(path: string): string | null {
  try {
    return Deno.realPathSync(path);
  } catch {
    return null;
  }
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    // The visit reports it, unless it is left out.
    return false;
  }
}

/**
 * Whether an entry is a Kubernetes link to the file of the same name in `..data`. An entry that has
 * just disappeared counts as one.
 */
function isKubernetesVolumeLink(path: string, name: string): boolean {
  try {
    return readlinkSync(path) === join(KUBERNETES_DATA_LINK, name);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

/**
 * Refuses a symbolic link that forms a cycle, leaves the folder, or leads to a hidden file, such as
 * a token in `.git`.
 */
function checkSymlinkTarget(real: string, ancestors: readonly string[]): void {
  const [root] = ancestors;
  if (root === undefined) return;
  if (ancestors.includes(real)) throw new Error("It is a link to a folder that contains it");
  if (!real.startsWith(join(root, sep))) throw new Error("It is a link out of the folder");
  // Kubernetes links the files of a volume into a folder that begins with two dots.
  if (relative(root, real).split(sep).some((part) => /^\.(?!\.)/.test(part))) {
    throw new Error("It is a link to a hidden file");
  }
}

/** Whether a name ends in `.json`, so that its file holds the value as JSON. */
export function isJsonName(name: string): boolean {
  return /\.json$/i.test(name);
}

/**
 * Reads the value of a file.
 *
 * @throws {Error} if the file is unreadable, too large, or not the JSON that its name promises
 */
export function readFileAsValue(
  path: string,
  { name, size }: { name: string; size: number },
): RawValue {
  const isJson = isJsonName(name);
  if (size > (isJson ? TEXT_FILE_BYTES_MAX : LIMITS.valueBytesMax)) {
    throw new Error("The value is larger than 1,048,576 bytes");
  }
  const bytes = Deno.readFileSync(path);
  if (isJson) {
    const text = decodeText(bytes);
    withPasteHints(text, checkJson);
    return new RawValue(text);
  }
  const value = toTextOrBase64Value(bytes);
  const isText = !bytes.includes(0) && utf8ByteLength(value.json) <= ESCAPED_VALUE_BYTES_MAX;
  return isText ? value : new RawValue(`"${bytes.toBase64()}"`, "base64");
}
