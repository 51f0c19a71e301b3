/**
 * The form in which a check of the cluster reports a trouble.
 *
 * @module
 */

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
    | "quota"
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
}
