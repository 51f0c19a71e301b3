// Limits on connections and requests: settings, ranges and defaults.

import {
  byteSizeSetting,
  durationSettingUpToAnHour,
  integerSetting,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";
import { formatSize } from "./size_units.ts";

/** Limits on connections and requests. */
export interface ListenerLimits {
  /**
   * The maximum number of ordinary connections. At the limit, a new connection replaces one that is
   * waiting for a request. Failing that, it joins a small reserve for peers and health probes, or
   * is closed.
   */
  readonly connectionsMax: number;
  /** The maximum size of the request line and headers, in bytes. */
  readonly headerBytesMax: number;
  /** Time limit for a TLS handshake, and for receiving the headers, in milliseconds. */
  readonly headersMsMax: number;
  /** Time limit for receiving a request, in milliseconds. */
  readonly requestMsMax: number;
  /** Time limit for sending a response, or a part of a stream, in milliseconds. */
  readonly answerMsMax: number;
  /** Time until a connection without requests is closed, in milliseconds. */
  readonly idleMsMax: number;
  /** Time that a closing listener waits for requests, in milliseconds. */
  readonly closeMsMax: number;
}

/** The default limits. */
export const LISTENER_LIMITS: ListenerLimits = {
  connectionsMax: 10_000,
  // A page of a list may end at a Deno KV key, which takes up to 43 KB in the URL of the next page.
  headerBytesMax: 65_536,
  headersMsMax: 10_000,
  requestMsMax: 60_000,
  answerMsMax: 60_000,
  idleMsMax: 60_000,
  closeMsMax: 5_000,
};

/** The settings for the limits, by their fields in {@linkcode ListenerLimits}. */
export const LIMIT_SETTINGS: Readonly<Record<keyof ListenerLimits, Setting<number>>> = {
  connectionsMax: integerSetting({
    name: "connections-max",
    meaning: `maximum concurrent connections (default ${LISTENER_LIMITS.connectionsMax})`,
    min: 1,
    max: 1_000_000,
  }),
  headerBytesMax: byteSizeSetting({
    name: "header-bytes-max",
    meaning: "maximum size of request line and headers " +
      `(default ${formatSize(LISTENER_LIMITS.headerBytesMax)})`,
    // Enough for a percent-encoded prefix of 2,048 bytes, a cursor, and the headers.
    min: 16_384,
    max: 1_048_576,
  }),
  headersMsMax: durationSettingUpToAnHour(
    "headers-ms-max",
    `time limit for receiving the headers (default ${LISTENER_LIMITS.headersMsMax})`,
  ),
  requestMsMax: durationSettingUpToAnHour(
    "request-ms-max",
    `time limit for receiving a request (default ${LISTENER_LIMITS.requestMsMax})`,
  ),
  answerMsMax: durationSettingUpToAnHour(
    "answer-ms-max",
    `time limit for sending a response, or a part of a stream (default ${LISTENER_LIMITS.answerMsMax})`,
  ),
  idleMsMax: durationSettingUpToAnHour(
    "idle-ms-max",
    `time until an idle connection is closed (default ${LISTENER_LIMITS.idleMsMax})`,
  ),
  closeMsMax: durationSettingUpToAnHour(
    "close-ms-max",
    `time that a stopping node waits for requests (default ${LISTENER_LIMITS.closeMsMax})`,
  ),
};

/** Reads the limits on connections and requests, with defaults for those that are not set. */
export function readLimits(reader: SettingReader): ListenerLimits {
  const limits: Record<keyof ListenerLimits, number> = { ...LISTENER_LIMITS };
  for (const name of Object.keys(LIMIT_SETTINGS) as (keyof ListenerLimits)[]) {
    limits[name] = reader.read(LIMIT_SETTINGS[name]) ?? limits[name];
  }
  return limits;
}
