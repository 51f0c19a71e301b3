// The parts of a response that are not compared. `docs/guides/etcd.md` lists the same differences.

import { createHash } from "node:crypto";

/** They name the cluster, the node and its term. */
const OWN_FIELDS = ["cluster_id", "member_id", "raft_term"];

/** Returns a copy of responses without what may differ between two clusters of etcd. */
export function comparable(replies: unknown): unknown {
  return JSON.parse(JSON.stringify(replies, function (field, value) {
    if (OWN_FIELDS.includes(field)) return undefined;
    // A failure of the gateway repeats its message here, except in Debian's build of etcd.
    if (field === "error" && value === this.message) return undefined;
    if (field === "details" && value.length === 0) return undefined;
    // The time that is left of a lease depends on the moment.
    if (field === "TTL" && "grantedTTL" in this) {
      const usedSeconds = this.grantedTTL - value;
      return usedSeconds >= 0 && usedSeconds < 600 ? "nearly all" : value;
    }
    // The keys of a lease, and the leases, have no order.
    if (field === "keys") return value.toSorted();
    if (field === "leases") return value.map(({ ID }: { ID: string }) => ID).toSorted();
    return value;
  }));
}

/** Returns a copy with size and hash in place of each long text, so that a difference is readable. */
export function shortened(message: unknown): unknown {
  return JSON.parse(JSON.stringify(message, (_, value) => {
    if (typeof value !== "string" || value.length < 200) return value;
    return `${value.length} bytes #${createHash("sha256").update(value).digest("hex")}`;
  }));
}
