// Random numbers from a host's random bytes.

import { pcg32, type Random } from "@raftkv/core";
import type { Host } from "./host.ts";

/** Returns a fast pseudo-random generator with a new random seed. It must not be used for secrets. */
export function randomlySeededPrng({ randomBytes }: Pick<Host, "randomBytes">): Random {
  const bytes = randomBytes(8);
  return pcg32(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0));
}
