// The quota of each member. It is replicated state, so that it holds while the member is away and under
// any leader.
//
// ```text
// quotas  count varint, then for each: member id, bytes varint       in order of ids
// ```

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { ReportedQuota } from "../../replica/state_machine.ts";

/** The quota of one member. */
export interface MemberQuota {
  /** The id of the member. */
  readonly id: string;
  /** The largest state that it has memory for; at least 1. */
  readonly bytes: number;
}

/** Returns the smallest quota, or infinity. */
export function smallestOf(quotas: readonly MemberQuota[]): number {
  return quotas.reduce((smallest, { bytes }) => Math.min(smallest, bytes), Infinity);
}

/** Returns the quotas of the present members; null if the state has these already. */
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

/** Writes quotas. */
export function writeQuotas(writer: ByteWriter, quotas: readonly MemberQuota[]): void {
  writer.list(quotas, ({ id, bytes }) => {
    writer.text(id);
    writer.varint(bytes);
  });
}

/** Reads quotas. Throws a `DecodeError` if there are none. */
export function readQuotas(reader: ByteReader): readonly MemberQuota[] {
  return reader.list(
    2,
    () => ({ id: reader.text(), bytes: reader.varint() || reader.fail("Quota is 0") }),
  );
}
