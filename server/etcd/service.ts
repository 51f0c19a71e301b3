/**
 * etcd's methods on the store of a node.
 *
 * @module
 */

import type { KvService } from "../service/kv_service.ts";
import { accessMethods } from "./access.ts";
import type { EtcdService } from "./protocol/service.ts";

/** Returns the methods of a node. */
export function createEtcdService(
  { service }: { readonly service: KvService },
): Partial<EtcdService> {
  return accessMethods(service, () => {
    const { revision, term } = service.status();
    return { revision, raftTerm: term };
  });
}
