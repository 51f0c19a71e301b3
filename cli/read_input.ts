// Reads a file or standard input as a whole, up to a limit.

import { concatBytes } from "@raftkv/core/bytes";
import type { CliContext } from "./context.ts";

/**
 * Reads all of a file, or of standard input if the path is `-`. Returns null as soon as it has read
 * more than `bytesMax`.
 *
 * @throws {Error} if it does not exist or is not readable
 */
export async function readInput(
  context: Pick<CliContext, "stdin" | "openFile">,
  { path, bytesMax }: { readonly path: string; readonly bytesMax: number },
): Promise<Uint8Array | null> {
  const stream = path === "-" ? context.stdin : (await context.openFile(path)).stream;
  const chunks = [];
  let sizeBytes = 0;
  for await (const chunk of stream) {
    if ((sizeBytes += chunk.length) > bytesMax) return null;
    chunks.push(chunk);
  }
  return concatBytes(chunks);
}

/** Returns the largest input whose text may fit in `textBytesMax`: that of UTF-16 with its mark. */
export function inputBytesMaxForText(textBytesMax: number): number {
  return 2 * textBytesMax + 2;
}
