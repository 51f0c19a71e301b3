// etcd's v3 API on the store. The methods translate requests and responses, and keep no replicated state.

import { ETCD_DEFAULTS, type EtcdConfig } from "../config/etcd_settings.ts";
import { accessMethods } from "./access.ts";
import { clusterMethods } from "./cluster.ts";
import { concurrencyMethods } from "./concurrency.ts";
import { kvMethods } from "./kv.ts";
import { leaseMethods } from "./leases.ts";
import { maintenanceMethods } from "./maintenance.ts";
import type { EtcdService } from "./protocol/service.ts";
import { type EtcdNode, EtcdStore } from "./store.ts";
import { watchMethods } from "./watch_stream.ts";

/** Returns the methods of a node. */
export function createEtcdService(node: EtcdNode, config: Partial<EtcdConfig> = {}): EtcdService {
  const store = new EtcdStore(node);
  const { etcdTxnOpsMax, etcdOpenMemberList, etcdUnaskedProgress } = {
    ...ETCD_DEFAULTS,
    ...config,
  };
  return {
    ...kvMethods(store, { txnOpsMax: etcdTxnOpsMax }),
    ...watchMethods(store, { hasUnaskedProgress: etcdUnaskedProgress }),
    ...leaseMethods(store),
    ...concurrencyMethods(store),
    ...clusterMethods(store, { isListOpen: etcdOpenMemberList }),
    ...maintenanceMethods(store),
    ...accessMethods(node.service, () => store.header()),
  };
}
