// The settings of heartbeats and election timeouts.

import { ADAPTIVE_TIMING, DEFAULT_TIMING, type RaftTiming } from "@raftkv/core/raft";
import {
  ConfigError,
  durationSettingUpToAnHour,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";

/** The timeouts of a node. */
export interface TimingConfig {
  /** Heartbeats and election timeouts. */
  readonly timing: RaftTiming;
  /**
   * Whether the operator set an election timeout to a number. This turns adaptive timing off, so
   * that a follower waits the full timeout for a silent leader.
   */
  readonly isTimeoutExplicit?: true;
}

/** Reads the timeouts. */
export function readTimingConfig(reader: SettingReader): TimingConfig {
  const leaseDriftMs = reader.read(TIMING_SETTINGS.leaseDriftMs);
  const heartbeatMs = reader.read(TIMING_SETTINGS.heartbeatMs);
  const min = timeoutMsUnlessAdaptive(reader.read(TIMING_SETTINGS.electionTimeoutMsMin));
  const max = timeoutMsUnlessAdaptive(reader.read(TIMING_SETTINGS.electionTimeoutMsMax));
  const timing = {
    ...(leaseDriftMs === null ? {} : { leaseDriftMs }),
    heartbeatMs: heartbeatMs ?? DEFAULT_TIMING.heartbeatMs,
    electionTimeoutMsMin: min ?? DEFAULT_TIMING.electionTimeoutMsMin,
    electionTimeoutMsMax: max ?? DEFAULT_TIMING.electionTimeoutMsMax,
  };
  return min === null && max === null ? { timing } : { timing, isTimeoutExplicit: true };
}

function timeoutMsUnlessAdaptive(timeout: number | "adaptive" | null): number | null {
  return timeout === "adaptive" ? null : timeout;
}

/**
 * Returns the timing with which a node runs. Adaptive timing, which detects a failed leader early,
 * is added only if the election timeouts are left at their defaults.
 */
export function timingOf({ timing, isTimeoutExplicit }: TimingConfig): RaftTiming {
  const isDefault = isTimeoutExplicit !== true &&
    timing.electionTimeoutMsMin === DEFAULT_TIMING.electionTimeoutMsMin &&
    timing.electionTimeoutMsMax === DEFAULT_TIMING.electionTimeoutMsMax;
  return isDefault ? { ...ADAPTIVE_TIMING, ...timing } : timing;
}

/**
 * Refuses timeouts that contradict each other.
 *
 * @throws {ConfigError} with the source of the setting
 */
export function checkTiming(timing: RaftTiming, reader: SettingReader): void {
  const { heartbeatMs, electionTimeoutMsMin, electionTimeoutMsMax } = timing;
  // With a shorter timeout, one delayed heartbeat would start an election.
  if (electionTimeoutMsMin < 3 * heartbeatMs) {
    throw new ConfigError(
      reader.sourceOf(TIMING_SETTINGS.electionTimeoutMsMin),
      `The timeout must be at least three heartbeats of ${heartbeatMs} ms: ${electionTimeoutMsMin}`,
    );
  }
  if (electionTimeoutMsMax <= electionTimeoutMsMin) {
    throw new ConfigError(
      reader.sourceOf(TIMING_SETTINGS.electionTimeoutMsMax),
      `The timeout must exceed the minimum of ${electionTimeoutMsMin} ms: ${electionTimeoutMsMax}`,
    );
  }
  const { leaseDriftMs = 0 } = timing;
  if (leaseDriftMs >= electionTimeoutMsMin) {
    throw new ConfigError(
      reader.sourceOf(TIMING_SETTINGS.leaseDriftMs),
      `The drift must be less than the shortest timeout of ${electionTimeoutMsMin} ms: ${leaseDriftMs}`,
    );
  }
}

/**
 * Creates the setting for an election timeout. It also accepts `adaptive`, the name of the default,
 * because any number turns adaptive timing off.
 */
function electionTimeoutSetting(name: string, meaning: string): Setting<number | "adaptive"> {
  const fixed = durationSettingUpToAnHour(name, meaning);
  return {
    ...fixed,
    expected: `${fixed.expected}, or adaptive`,
    parse: (text) => text === "adaptive" ? text : fixed.parse(text),
  };
}

/** The settings for heartbeats, election timeouts and lease reads. */
export const TIMING_SETTINGS = {
  heartbeatMs: durationSettingUpToAnHour(
    "heartbeat-ms",
    `interval of the leader's heartbeats (default ${DEFAULT_TIMING.heartbeatMs})`,
  ),
  electionTimeoutMsMin: electionTimeoutSetting(
    "election-timeout-ms-min",
    `shortest election timeout (default adaptive: at most ${DEFAULT_TIMING.electionTimeoutMsMin})`,
  ),
  electionTimeoutMsMax: electionTimeoutSetting(
    "election-timeout-ms-max",
    `longest election timeout (default adaptive: at most ${DEFAULT_TIMING.electionTimeoutMsMax})`,
  ),
  leaseDriftMs: durationSettingUpToAnHour(
    "lease-drift-ms",
    "maximum clock drift during one election timeout; setting it enables lease reads",
  ),
};
