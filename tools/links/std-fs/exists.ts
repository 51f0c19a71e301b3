/**
 * `@std/fs/exists` for machines that reach npm but not JSR: `deno-std` leaves `@std/fs` out
 * (tools/links/README.md).
 *
 * @module
 */

/** Whether there is a file or directory at `path`, even one that may not be read. */
export function existsSync(path: string | URL): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    // Without --allow-read the error is another one and must not pass for "not found".
    if (error instanceof Deno.errors.PermissionDenied) return true;
    throw error;
  }
}
