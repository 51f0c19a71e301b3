/**
 * The remaining time of a lease.
 *
 * @module
 */

import type { JSX } from "preact";
import { read } from "../api/store.ts";
import { duration } from "../format.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";

/** A lease as the node returns it. Its times are in seconds. */
export interface Lease {
  /** The remaining time. */
  readonly ttl: number;
  readonly grantedTtl: number;
  readonly keys: readonly string[];
}

/** A lease, and the time of the node's wall clock at which it expires. */
export type ExpiringLease = Lease & { readonly expiresMs: number };

/** Follows a lease. It is undefined if it has ended, or the token may not read all its keys. */
export function useLease(id: string): ExpiringLease | undefined {
  const { timeMs, idleMs } = useSession().node;
  const appliedMs = timeMs - idleMs;
  const { value, error } = useQuery(async () => {
    const lease = await read<Lease>(`/v1/leases/${id}`);
    return { ...lease, expiresMs: timeMs + lease.ttl * 1_000 };
  }, { key: [id], version: Math.round(appliedMs / 1_000) });
  return error ? undefined : value;
}

/** Shows the remaining time in words and as a bar. */
export function Countdown({ lease }: { readonly lease: ExpiringLease | undefined }): JSX.Element {
  const { timeMs } = useSession().node;
  if (lease === undefined) return <span>–</span>;
  const grantedMs = lease.grantedTtl * 1_000;
  const leftMs = Math.max(0, lease.expiresMs - timeMs);
  return (
    <span class="countdown">
      {duration(leftMs)} of {duration(grantedMs)}
      <span class="bar">
        <span style={{ width: `${100 * leftMs / grantedMs}%` }} />
      </span>
    </span>
  );
}

/** Follows a lease, and shows its remaining time. */
export function LeaseCountdown({ id }: { readonly id: string }): JSX.Element {
  return <Countdown lease={useLease(id)} />;
}
