// The files of a folder as keys and values.

import { readdirSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { RawValue } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { CommandFailure, reasonOf } from "../failures.ts";
import { checkJson } from "../parse/json_check.ts";
import { decodeText } from "../parse/text_encoding.ts";
import { printable } from "../terminal/printable.ts";
import { bytesValue } from "./pair.ts";
import { OPERATION_BYTES, sizeOfText } from "./stored_form.ts";

/** JSON is stored without its white space, so its file may be larger than a value. */
const JSON_FILE_BYTES_MAX = 8 * LIMITS.valueBytesMax;
/** The longest JSON of a value that a request takes beside any key. */
const ESCAPED_BYTES_MAX = LIMITS.requestBytesMax - 13 * LIMITS.keyBytesMax - OPERATION_BYTES;

/** A file or folder in the source. */
interface Place {
  /** Its path as the user would write it. */
  readonly path: string;
  /** Its path in the source, with slashes; empty for the source itself. */
  readonly name: string;
  /** The real paths of the folders that lead to it, beginning with the source. */
  readonly ancestors: readonly string[];
}

/**
 * Reads the values of all files that are not hidden, by their paths in the folder.
 *
 * @throws {CommandFailure} if a file cannot be read, or a link leaves the folder
 */
export function readFolder(path: string): Map<string, RawValue> {
  const values = new Map<string, RawValue>();
  visit({ path, name: "", ancestors: [] }, values);
  return values;
}

function visit(place: Place, values: Map<string, RawValue>): void {
  const { path, name, ancestors } = place;
  let children: Place[] = [];
  try {
    const real = Deno.realPathSync(path);
    checkTarget(real, ancestors);
    const { isDirectory, isFile, size } = Deno.statSync(real);
    if (isFile) values.set(name, valueOf(real, { isJson: /\.json$/i.test(name), size }));
    else if (isDirectory) children = childrenOf(place, real);
    else throw new Error("It is neither a file nor a folder");
  } catch (error) {
    const reason = error instanceof Deno.errors.NotFound
      ? "It is a link to nothing, or its name is not UTF-8"
      : reasonOf(error);
    const message = `Cannot read "${printable(path)}": ${printable(reason)}; nothing was changed`;
    throw new CommandFailure(message, { code: "file_not_readable" });
  }
  for (const child of children) visit(child, values);
}

function childrenOf({ path, name, ancestors }: Place, real: string): Place[] {
  return readdirSync(real).filter((child) => !child.startsWith(".")).sort().map((child) => ({
    path: join(path, child),
    name: name === "" ? child : `${name}/${child}`,
    ancestors: [...ancestors, real],
  }));
}

/** Refuses a link that would bring in what the folder does not show, such as the token in `.git`. */
function checkTarget(real: string, ancestors: readonly string[]): void {
  const [root] = ancestors;
  if (root === undefined) return;
  if (ancestors.includes(real)) throw new Error("It is a link to a folder that contains it");
  if (!real.startsWith(join(root, sep))) throw new Error("It is a link out of the folder");
  // Kubernetes links the files of a volume into a folder that begins with two dots.
  if (relative(root, real).split(sep).some((part) => /^\.(?!\.)/.test(part))) {
    throw new Error("It is a link to a hidden file");
  }
}

function valueOf(path: string, { isJson, size }: { isJson: boolean; size: number }): RawValue {
  if (size > (isJson ? JSON_FILE_BYTES_MAX : LIMITS.valueBytesMax)) {
    throw new Error("The value is larger than 1,048,576 bytes");
  }
  const bytes = Deno.readFileSync(path);
  if (isJson) {
    const text = decodeText(bytes);
    checkJson(text);
    return new RawValue(text);
  }
  const value = bytesValue(bytes);
  const isText = !bytes.includes(0) && sizeOfText(value.json) <= ESCAPED_BYTES_MAX;
  return isText ? value : new RawValue(`"${bytes.toBase64()}"`, "base64");
}
