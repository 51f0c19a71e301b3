// The memory of the whole store, below a list of sizes.

import type { JSX } from "preact";
import { formatByteSize } from "../format.ts";
import { useSession } from "../session.ts";

/**
 * Shows the store's memory use and quota, and how to free memory if it is nearly or completely full.
 */
export function StoreMemoryQuotaNote(): JSX.Element | null {
  const memory = useSession().node.history?.memory;
  if (memory === undefined) return null;
  const { usedBytes, quotaBytes, historyBytes, leaseBytes, level } = memory;
  return (
    <p class={level === "ok" ? "quiet" : "notice"}>
      {level !== "ok" && <b>To free memory, open a large folder or key and delete it.</b>}{" "}
      The store uses {formatByteSize(usedBytes)} of {formatByteSize(quotaBytes)}. Of that,{" "}
      {formatByteSize(historyBytes)} is history, which shrinks by itself to make room.
      {leaseBytes > 0 && ` Leases take ${formatByteSize(leaseBytes)}.`}
    </p>
  );
}
