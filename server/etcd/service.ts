// etcd's v3 API on the store. The methods translate requests and responses, and keep no replicated state.
//
// docs/guides/etcd.md has the differences from etcd that programs must handle. These are the
// others:
//
// - `dbSize` is the size that counts against the quota.
// - The alarm `NOSPACE` follows the quota and the disk, and no client can raise it.
// - The ids of the cluster and its members are hashes of their names. A peer URL is the client URL.
// - `MoveLeader` works on any node.
// - Asking for the time of a lease needs read access to its keys.
// - A call of `Lock` or `Campaign` that finds its key in the queue writes it again, unless a call on
//   this node has recently won with that key, and the value is the same (`concurrency.ts`).
//
// Unlike the native API, a read of the past reports the current revision, and a range that ends
// with a single zero byte has no upper bound. core/kv/etcd/txn.ts has the differences of
// transactions.

import { ETCD_DEFAULTS, type EtcdConfig } from "../config/etcd_settings.ts";
import type { Services } from "../service/services.ts";
import { authAndHealthMethods } from "./access.ts";
import { clusterAndMaintenanceMethods } from "./cluster.ts";
import { concurrencyMethods } from "./concurrency.ts";
import { kvMethods } from "./kv.ts";
import { leaseMethods } from "./leases.ts";
import { snapshotAndDefragmentMethods } from "./maintenance.ts";
import type { EtcdService } from "./protocol/service.ts";
import { EtcdStore, type EtcdStoreDependencies } from "./store.ts";
import { watchMethods } from "./watch_stream.ts";

/** Creates the implementations of all methods of etcd's API for a node. */
export function createEtcdService(
  node: EtcdStoreDependencies & Services,
  config: Partial<EtcdConfig> = {},
): EtcdService {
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
    ...clusterAndMaintenanceMethods(store, { ...node, isListOpen: etcdOpenMemberList }),
    ...snapshotAndDefragmentMethods(store, node.admin),
    ...authAndHealthMethods(node, () => store.header()),
  };
}
