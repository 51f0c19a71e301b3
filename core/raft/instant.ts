// The time as an argument, since the core reads no clock.

/** A reading of the clocks. */
export interface Instant {
  /**
   * Milliseconds since an arbitrary start; never decreases. All timeouts use it. For lease reads it
   * must also advance while the process is paused.
   */
  readonly monotonicMs: number;
  /**
   * Milliseconds since 1970. The leader writes it into entries, and the store's leases count its
   * differences. The host of a store therefore advances it with the monotonic clock.
   */
  readonly wallMs: number;
  /** The system clock in milliseconds since 1970; jumps when it is corrected. Default: `wallMs`. */
  readonly systemMs?: number;
}

/** Returns the reading of the system clock. */
export function systemMsOf({ systemMs, wallMs }: Instant): number {
  return systemMs ?? wallMs;
}
