/**
 * `@std/fs/copy` for machines that reach npm but not JSR: `deno-std` leaves `@std/fs` out
 * (tools/links/README.md).
 *
 * @module
 */

import { cp } from "node:fs/promises";
import { existsSync } from "./exists.ts";

/** Copies a file, or a directory with all its content, to a path that does not exist yet. */
export async function copy(src: string | URL, dest: string | URL): Promise<void> {
  if (existsSync(dest)) throw new Deno.errors.AlreadyExists(`Cannot copy to ${dest}: It exists`);
  await cp(src, dest, { recursive: true, verbatimSymlinks: true });
}
