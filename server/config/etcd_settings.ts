// The settings of the etcd API. A node applies its limits before it proposes a request, so members
// may have different values.

import { LIMITS } from "@raftkv/core";
import { ETCD_LIMITS } from "@raftkv/core/kv";
import {
  byteSizeSetting,
  integerSetting,
  onOffSetting,
  type SettingReader,
} from "./config_sources.ts";
import { formatSize } from "./size_units.ts";

/** The defaults of the etcd settings. They match etcd's own, except for `etcdOpenMemberList`. */
export const ETCD_DEFAULTS = {
  etcdTxnOpsMax: 128,
  etcdRequestBytesMax: LIMITS.requestBytesMax as number,
  etcdOpenMemberList: false,
  etcdUnaskedProgress: false,
};

/** The settings of etcd's API, as fields of a node's configuration. */
export type EtcdConfig = Readonly<typeof ETCD_DEFAULTS>;

/** Reads the settings of the etcd API, with defaults for those that are not set. */
export function readEtcdConfig(reader: SettingReader): EtcdConfig {
  return {
    etcdTxnOpsMax: reader.read(ETCD_SETTINGS.etcdTxnOpsMax) ?? ETCD_DEFAULTS.etcdTxnOpsMax,
    etcdRequestBytesMax: reader.read(ETCD_SETTINGS.etcdRequestBytesMax) ??
      ETCD_DEFAULTS.etcdRequestBytesMax,
    etcdOpenMemberList: reader.read(ETCD_SETTINGS.etcdOpenMemberList) === "on",
    etcdUnaskedProgress: reader.read(ETCD_SETTINGS.etcdUnaskedProgress) === "on",
  };
}

/** The settings of the etcd API, by their field names in a configuration file. */
export const ETCD_SETTINGS = {
  etcdTxnOpsMax: integerSetting({
    name: "etcd-txn-ops-max",
    meaning:
      `maximum operations in a branch of an etcd transaction (default ${ETCD_DEFAULTS.etcdTxnOpsMax})`,
    min: 1,
    max: ETCD_LIMITS.operationsMax,
  }),
  etcdRequestBytesMax: byteSizeSetting({
    name: "etcd-request-bytes-max",
    meaning: "maximum size of a request to the etcd API " +
      `(default ${formatSize(ETCD_DEFAULTS.etcdRequestBytesMax)})`,
    min: 65_536,
    // An entry of the log must fit in one message between nodes.
    max: 4_000_000,
  }),
  etcdOpenMemberList: onOffSetting(
    "etcd-open-member-list",
    "on: let etcd clients list the members without a token (default off)",
  ),
  etcdUnaskedProgress: onOffSetting(
    "etcd-unasked-progress",
    "on: send progress notifications to idle etcd watches even if they did not ask for them " +
      "(default off)",
  ),
} as const;
