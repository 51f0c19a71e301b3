// The limits of the commands of etcd's API. They act at apply, so they never change.

import { invariant } from "../../assert.ts";
import { LIMITS } from "../../limits.ts";

/** The limits of the commands of etcd's API. */
export const ETCD_LIMITS: {
  /** Largest value in bytes: etcd's limit of a request. */
  readonly valueBytesMax: number;
  /** Most operations and comparisons of a transaction, with all nested ones. */
  readonly operationsMax: number;
  /** Deepest nesting of transactions; 1 allows none. */
  readonly depthMax: number;
  /** Most keys that one revision deletes: by the ranges of a transaction, or with a lease. */
  readonly deletedKeysMax: number;
  /** Most bytes of those keys. */
  readonly deletedKeyBytesMax: number;
  /** Most work of the reads of a transaction that writes. The unit is the visit of one key. */
  readonly workMax: number;
  /** Most bytes in the response to a transaction that writes. */
  readonly responseBytesMax: number;
  /** The bytes that each record counts in that response, besides its key and value. */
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

/** The bytes of values that take as long to compare or copy as the visit of one key. */
export const WORK_UNIT_BYTES = 256;

invariant(
  ETCD_LIMITS.responseBytesMax + (ETCD_LIMITS.operationsMax + 1) * ETCD_LIMITS.recordBytes <
    LIMITS.payloadBytesMax,
  "any response fits in one message",
);
invariant(ETCD_LIMITS.valueBytesMax < LIMITS.commandBytesMax, "any value fits in one command");
