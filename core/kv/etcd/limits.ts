// The limits of the commands of etcd's API. They are enforced while entries are applied, so they
// must never change: old entries would replay differently.

import { invariant } from "../../assert.ts";
import { LIMITS } from "../../limits.ts";

/** The limits of the commands of etcd's API. */
export const ETCD_LIMITS: {
  /** Largest value in bytes: etcd's limit of a request. */
  readonly valueBytesMax: number;
  /** Most operations and comparisons of a transaction, with all nested ones. */
  readonly operationsMax: number;
  /** Maximum nesting depth of a transaction. One without nested transactions has depth 1. */
  readonly depthMax: number;
  /**
   * Maximum number of keys that one revision deletes, through the ranges of a transaction or by
   * ending a lease.
   */
  readonly deletedKeysMax: number;
  /** Maximum total size of the keys that one revision deletes. */
  readonly deletedKeyBytesMax: number;
  /**
   * Maximum work for the reads within a transaction that also writes. One unit is the visit of one
   * key. It also limits the history that `raise_revision` may drop.
   */
  readonly workMax: number;
  /** Most bytes in the response to a transaction that writes. */
  readonly responseBytesMax: number;
  /**
   * The overhead that each returned record counts towards `responseBytesMax`, besides its key and
   * value.
   */
  readonly recordBytes: number;
  /** Longest time to live of a lease in milliseconds. */
  readonly leaseTtlMsMax: number;
} = {
  valueBytesMax: 1_572_864,
  operationsMax: 1_024,
  depthMax: 128,
  deletedKeysMax: 100_000,
  deletedKeyBytesMax: 8_388_608,
  workMax: 131_072,
  responseBytesMax: 4_000_000,
  recordBytes: 64,
  leaseTtlMsMax: 9_000_000_000_000,
};

/**
 * The number of value bytes that count as one unit of work: comparing or copying them takes as long
 * as visiting one key.
 */
export const WORK_UNIT_BYTES = 256;

invariant(
  ETCD_LIMITS.responseBytesMax + (ETCD_LIMITS.operationsMax + 1) * ETCD_LIMITS.recordBytes <
    LIMITS.payloadBytesMax,
  "any response fits in one message",
);
invariant(ETCD_LIMITS.valueBytesMax < LIMITS.commandBytesMax, "any value fits in one command");
