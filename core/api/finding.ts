// The form in which a check of the cluster reports a trouble.

import type { TypeOf } from "./shape.ts";

/**
 * The time at which a trouble began, or at which a node first saw it.
 *
 * Fields:
 * - `timeMs: integer` The time of the responding node's wall clock, in milliseconds since 1970.
 * - `ageMs: integer` The time that has passed since.
 * - `isExact: boolean` Whether the trouble began then. If not, the node first saw it then, and it may be older.
 */
export type Onset = TypeOf<"Onset">;

/** A condition that harms the cluster, or will. */
export interface Finding {
  /** The subject of the check that found it. */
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
    | "disk"
    | "sync"
    | "backup"
    | "open_port";
  /** `critical` if requests fail already or will within days, or if data is at risk. */
  readonly level: "warning" | "critical";
  /** The condition, as a sentence. */
  readonly problem: string;
  /** The operator's next step, as a sentence. */
  readonly remedy: string;
  /** The member that is silent, or whose disk is short of space. */
  readonly nodeId?: string;
  /** The beginning of the condition, if the node keeps track of it. */
  readonly since?: Onset;
}
