// The settings for the quota and the history of a store.

import { DEFAULT_RETENTION_POLICY as DEFAULTS, type RetentionPolicy } from "@raftkv/core/kv";
import {
  byteSizeSetting,
  durationSetting,
  integerSetting,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";
import { formatSize } from "./size_units.ts";

/**
 * The memory and history limits of a node. Each field is absent unless the operator has set it,
 * until `fitToMemory` fills in the first two.
 */
export interface MemoryConfig {
  /** The memory that the node may use. Default: its cgroup's limit, or the machine's memory. */
  readonly memoryBytes?: number;
  /**
   * The quota: the size at which the store refuses to grow. Default: derived from the memory and
   * heap limits.
   */
  readonly quotaBytes?: number;
  /** The age at which revisions are compacted while this node is the leader. */
  readonly historyMsMax?: number;
  /** The number of revisions to which the history is compacted once it has 10 % more. */
  readonly historyRevisionsMax?: number;
  /** The most memory that the history may take. */
  readonly historyBytesMax?: number;
}

/** Reads the memory and history settings, and omits those that are not set. */
export function readMemoryConfig(reader: SettingReader): MemoryConfig {
  const given = Object.entries(MEMORY_SETTINGS).map((
    [field, setting],
  ) => [field, reader.read(setting)]);
  return Object.fromEntries(given.filter(([, value]) => value !== null));
}

/**
 * Returns the node's limits on the age, length and size of the history, with defaults for unset
 * ones.
 */
export function historyRetentionPolicy(config: MemoryConfig): RetentionPolicy {
  return {
    ageMsMax: config.historyMsMax ?? DEFAULTS.ageMsMax,
    revisionsMax: config.historyRevisionsMax ?? DEFAULTS.revisionsMax,
    bytesMax: config.historyBytesMax ?? DEFAULTS.bytesMax,
  };
}

const SETTING_VALUE_MAX = 9_000_000_000_000;

/** The memory and history settings, by their fields in {@linkcode MemoryConfig}. */
export const MEMORY_SETTINGS: Readonly<Record<keyof MemoryConfig, Setting<number>>> = {
  memoryBytes: byteSizeSetting({
    name: "memory-bytes",
    meaning: "memory that this node may use (default: its cgroup's limit, or the machine's memory)",
    min: 1_048_576,
    max: SETTING_VALUE_MAX,
  }),
  quotaBytes: byteSizeSetting({
    name: "quota-bytes",
    meaning:
      "size at which the store refuses to grow (default: derived from the memory and heap limits)",
    min: 1_048_576,
    max: SETTING_VALUE_MAX,
  }),
  historyMsMax: durationSetting({
    name: "history-ms-max",
    meaning: `age at which history is compacted (default ${DEFAULTS.ageMsMax})`,
    min: 60_000,
    max: 2_592_000_000,
  }),
  historyRevisionsMax: integerSetting({
    name: "history-revisions-max",
    meaning: `maximum number of revisions in the history (default ${DEFAULTS.revisionsMax})`,
    min: 1,
    max: SETTING_VALUE_MAX,
  }),
  historyBytesMax: byteSizeSetting({
    name: "history-bytes-max",
    meaning: `maximum memory for the history (default ${formatSize(DEFAULTS.bytesMax)})`,
    min: 1,
    max: SETTING_VALUE_MAX,
  }),
};
