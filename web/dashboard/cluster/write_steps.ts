// The steps of a write on one time line, from the times that the nodes measured.

/** One phase of a write, such as queueing or a disk sync, as a bar of the timing chart. */
interface WriteStep {
  readonly label: string;
  /** The start of the phase, measured from the arrival of the request. */
  readonly startMs: number;
  /** Null for a disk that had not finished when the write was committed. */
  readonly durationMs: number | null;
}

/**
 * Parses the `Server-Timing` header from the node `self` into phases; empty if the write was not
 * traced.
 */
export function parseWriteSteps(
  timing: string,
  self: string,
  { members }: { readonly members: readonly string[] },
): WriteStep[] {
  const spans = [...timing.matchAll(/(?:^|[, ])(\w+)(?:;desc="([^"]*)")?;dur=([\d.]+)/g)]
    .map(([, name, node = "", ms]) => ({ name, node: decodeURIComponent(node), ms: Number(ms) }));
  const { queue, fsync = [], peer = [], quorum, forward, total } = Object.groupBy(
    spans,
    ({ name }) => name!,
  );
  if (!queue?.[0] || !quorum?.[0] || !total?.[0]) return [];
  const leader = forward?.[0]?.node ?? self;
  const appendedMs = queue[0].ms;
  const committedMs = appendedMs + quorum[0].ms;
  const step = (label: string, startMs: number, durationMs: number | null) => ({
    label,
    startMs,
    durationMs,
  });
  return [
    step("Queue", 0, appendedMs),
    step(`Disk of leader ${leader}`, appendedMs, fsync[0]?.ms ?? null),
    ...members.filter((id) => id !== leader).map((id) =>
      step(`Disk of peer ${id}`, appendedMs, peer.find(({ node }) => node === id)?.ms ?? null)
    ),
    step("Quorum: committed", appendedMs, quorum[0].ms),
    step(
      forward ? "Apply, forwarding" : "Apply",
      committedMs,
      Math.max(0, total[0].ms - committedMs),
    ),
    step(`Total at ${self}`, 0, total[0].ms),
  ];
}
