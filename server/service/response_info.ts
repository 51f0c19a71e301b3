// Details of how a node served a request: consistency, age of the state and timings.

import type { NodeId } from "@raftkv/core/raft";
import type { ReadTimings, WriteTrace } from "@raftkv/core/replica";

/**
 * The writes that a read sees. `linearizable`: all that were acknowledged before it began, confirmed by a
 * quorum. `lease`: the same if the members' clocks stay within the configured drift. `stale`: those that
 * the node has applied.
 */
export type Consistency = "linearizable" | "lease" | "stale";

/** How a request was served: a read's consistency and staleness, and any requested timings. */
export interface ResponseInfo {
  /** The consistency of a read, which may be stronger than the request asked for. */
  readonly consistency?: Consistency;
  /**
   * The age of the state that a stale read saw, in milliseconds: it includes every write that
   * was acknowledged longer ago than that.
   * Undefined if the node has not read from a leader since it started.
   */
  readonly stalenessMs?: number;
  /** The timings, if the request asked for them. */
  readonly spans?: readonly TimingSpan[];
}

/** A part of the time that a request took; a metric of `Server-Timing`. */
interface TimingSpan {
  /** The name of the part; a token of HTTP. */
  readonly name: string;
  /** The duration in milliseconds. */
  readonly ms: number;
  /** The node that spent the time, if there are several. */
  readonly node?: NodeId;
}

/** Returns the timings of a write. Times are those of the node's monotonic clock. */
export function timingSpansOfWrite(
  { arrivedAtMs, forwarded, times }: WriteTrace,
  { startMs, endMs }: { readonly startMs: number; readonly endMs: number },
): TimingSpan[] {
  const { queueMs, fsyncMs, quorumMs, peers } = times;
  const onLeader: TimingSpan[] = [
    ...(fsyncMs === null ? [] : [{ name: "fsync", ms: fsyncMs }]),
    { name: "quorum", ms: quorumMs },
    ...peers.map(({ id, ackMs }) => ({ name: "peer", ms: ackMs, node: id })),
  ];
  const total = { name: "total", ms: endMs - startMs };
  if (forwarded !== null) {
    const { to: node, atMs } = forwarded;
    return [
      { name: "queue", ms: atMs - startMs + queueMs },
      ...onLeader,
      { name: "forward", ms: endMs - atMs, node },
      total,
    ];
  }
  const appliesFromMs = arrivedAtMs + queueMs + quorumMs;
  return [
    { name: "queue", ms: arrivedAtMs + queueMs - startMs },
    ...onLeader,
    { name: "apply", ms: endMs - appliesFromMs },
    total,
  ];
}

/** Returns the timings of a read that asked the leader. */
export function timingSpansOfRead(
  { askedAtMs, grantedAtMs }: ReadTimings,
  { startMs, endMs }: { readonly startMs: number; readonly endMs: number },
): TimingSpan[] {
  return [
    { name: "queue", ms: askedAtMs - startMs },
    { name: "leader", ms: grantedAtMs - askedAtMs },
    { name: "apply", ms: endMs - grantedAtMs },
    { name: "total", ms: endMs - startMs },
  ];
}

/**
 * Returns the JSON member `served` with a leading comma. It is empty for writes and linearizable
 * reads without timings.
 */
export function servedJsonField(served: ResponseInfo | undefined): string {
  const { consistency, spans } = served ?? {};
  const isUsual = consistency === undefined || consistency === "linearizable";
  return isUsual && spans === undefined ? "" : `,"served":${JSON.stringify(served)}`;
}

/** Returns the timings as the value of a `Server-Timing` header (W3C Server Timing, section 4). */
export function formatServerTimingHeader(spans: readonly TimingSpan[]): string {
  return spans.map(({ name, ms, node }) => {
    // A quoted string in a header must be ASCII.
    const whose = node === undefined ? "" : `;desc="${encodeURIComponent(node)}"`;
    return `${name}${whose};dur=${Math.max(0, ms).toFixed(3)}`;
  }).join(", ");
}
