// The steps of a write on one time line, from the times that the nodes measured.

/** A step of a write. */
export interface WriteStep {
  readonly label: string;
  /** The time since the request arrived. */
  readonly startMs: number;
  /** Null for a disk that was slower than the quorum. */
  readonly durationMs: number | null;
}

/** Reads the header `Server-Timing` of the node `self`. A write that was not traced has no steps. */
export function writeSteps(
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
