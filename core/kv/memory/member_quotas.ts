// The memory quota of each member. It is replicated state, so that it still applies while the
// member is down, and under any leader.
//
// ```text
// quotas  count varint, then for each: member id, bytes varint       in order of ids
// ```

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { ReportedQuota } from "../../replica/state_machine.ts";

/** The memory quota of one member. */
export interface MemberQuota {
  /** The id of the member. */
  readonly id: string;
  /** The size of the largest state that the member has memory for; at least 1. */
  readonly bytes: number;
}

/** Returns the smallest of the members' quotas in bytes, or infinity if there are none. */
export function smallestQuotaOf(quotas: readonly MemberQuota[]): number {
  return quotas.reduce((smallest, { bytes }) => Math.min(smallest, bytes), Infinity);
}

/**
 * Returns the quotas to record for the current members, or null if they equal the stored ones. A
 * member whose quota the leader does not know keeps its stored one.
 */
export function changedQuotas(
  stored: readonly MemberQuota[],
  reported: readonly ReportedQuota[],
): readonly MemberQuota[] | null {
  const storedOf = (id: string) => stored.find((quota) => quota.id === id)?.bytes ?? 0;
  const quotas = reported
    .map(({ id, bytes }) => ({ id, bytes: bytes ?? storedOf(id) }))
    .filter(({ bytes }) => bytes > 0);
  const isSame = quotas.length === stored.length &&
    quotas.every(({ id, bytes }) => bytes === storedOf(id));
  return isSame ? null : quotas;
}

export function writeQuotas(writer: ByteWriter, quotas: readonly MemberQuota[]): void {
  writer.list(quotas, ({ id, bytes }) => {
    writer.text(id);
    writer.varint(bytes);
  });
}

/** Reads the members' quotas. Throws a `DecodeError` if the bytes are malformed. */
export function readQuotas(reader: ByteReader): readonly MemberQuota[] {
  return reader.list(
    2,
    () => ({ id: reader.text(), bytes: reader.varint() || reader.fail("Quota is 0") }),
  );
}
