// The remaining time of a lease.

import type { ResponseOf } from "@raftkv/core/api";
import type { JSX } from "preact";
import { readStale } from "../api/store.ts";
import { formatDuration } from "../format.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";

/** A lease, and the time of the node's wall clock at which it expires. */
type ExpiringLease = ResponseOf<"leaseTimeToLive"> & { readonly expiresMs: number };

/**
 * Loads a lease and keeps it current. Returns undefined while loading, and if the request fails, as
 * it does when the lease has ended or the user may not read all of its keys.
 */
export function useLease(id: string): ExpiringLease | undefined {
  const { timeMs, idleMs } = useSession().node;
  const appliedMs = timeMs - idleMs;
  const { value, error } = useQuery(async () => {
    const lease = await readStale("leaseTimeToLive", { lease: id });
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
      {formatDuration(leftMs)} of {formatDuration(grantedMs)}
      <span class="bar">
        <span style={{ width: `${100 * leftMs / grantedMs}%` }} />
      </span>
    </span>
  );
}

/** Loads a lease by its id, and shows its remaining time. */
export function LeaseCountdown({ id }: { readonly id: string }): JSX.Element {
  return <Countdown lease={useLease(id)} />;
}
