// The ids of clusters and members for etcd's clients, which expect numbers.

import { createHash } from "node:crypto";

/** Returns the first 48 bits of the SHA-256 of an id. Clients in JavaScript keep that many exactly. */
export function numericIdOf(id: string): number {
  return createHash("sha256").update(id).digest().readUIntBE(0, 6);
}
