// The type in which a health check reports a problem of the cluster.

import type { Onset } from "./json.ts";

/** Nodes and tools warn if two members' clocks differ by more than this many milliseconds. */
export const CLOCK_SKEW_MS_MAX: number = 1_000;

/** A problem that a health check found, which harms the cluster now or will later, and its remedy. */
export interface Finding {
  /** The category of the problem. */
  readonly kind:
    | "member"
    | "link"
    | "version"
    | "clock"
    | "certificate"
    | "credentials"
    | "token"
    | "quota"
    | "memory"
    | "processor"
    | "disk"
    | "sync"
    | "backup"
    | "open_port"
    | "queue";
  /** `critical` if requests fail already or will within days, or if data is at risk. */
  readonly level: "warning" | "critical";
  /** What is wrong, as a sentence for the operator. */
  readonly problem: string;
  /** What the operator should do about the problem, in one or more sentences. */
  readonly remedy: string;
  /** The affected member, if the finding is that it does not respond or is short of disk space. */
  readonly nodeId?: string;
  /** When the problem began, if the responding node tracks that. */
  readonly since?: Onset;
}
