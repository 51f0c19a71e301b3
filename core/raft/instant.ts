// The time as an argument, since the core reads no clock.

/** A reading of the clocks. */
export interface Instant {
  /**
   * Milliseconds since an arbitrary start; never decreases. All timeouts use it. For lease reads it
   * must also advance while the process is paused.
   */
  readonly monotonicMs: number;
  /**
   * Milliseconds since 1970. The leader writes this time into entries, and key leases expire by the
   * differences between those timestamps. A key-value node therefore advances it with the monotonic
   * clock, so that it does not jump.
   */
  readonly wallMs: number;
  /** The system clock in milliseconds since 1970; jumps when it is corrected. Default: `wallMs`. */
  readonly systemMs?: number;
}

/** Returns the reading of the system clock. */
export function systemMsOf({ systemMs, wallMs }: Instant): number {
  return systemMs ?? wallMs;
}
