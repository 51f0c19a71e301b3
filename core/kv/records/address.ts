// The locations of records in the arena.

import type { Branded } from "../../raft/ids.ts";

/** The location of a record in the arena: a block number and an offset, packed into one number. */
export type Address = Branded<number, "Address">;

/**
 * The address range of one block (1 MiB), and so the maximum size of a block that holds several
 * records.
 */
export const BLOCK_ADDRESS_SPAN = 0x10_0000;

/** Returns the offset of an address in its block. */
export function offsetInBlockOf(address: Address): number {
  return address & (BLOCK_ADDRESS_SPAN - 1);
}

/** Returns the number of an address's block. */
export function blockNumberOf(address: Address): number {
  return (address - offsetInBlockOf(address)) / BLOCK_ADDRESS_SPAN;
}
