// The methods that run on top of the basic requests, alike in a client and in its namespaces.

import type { Namespace } from "./client.ts";
import { Collection } from "./collection/collection.ts";
import type { Leases } from "./lease/leases.ts";
import type { LeasesToRevokeOnClose } from "./lease/leases_to_revoke.ts";
import { Registration } from "./lease/registration.ts";
import type { Requester } from "./request/requester.ts";
import type { Limiter } from "./time/limiter.ts";
import { update } from "./updater.ts";
import type { LifecycleContext } from "./watch/lifecycle.ts";
import { iterateRangeEntries } from "./watch/listing.ts";
import { Mirror } from "./watch/mirror.ts";
import { watch } from "./watch/watcher.ts";

/** The methods that {@linkcode withDerivedMethods} adds. */
export type DerivedMethods = Pick<
  Namespace,
  "update" | "list" | "watch" | "mirror" | "register" | "collection"
>;

/** The parts of a client that its namespaces, locks and derived methods share. */
export interface ClientParts {
  readonly requester: Requester;
  readonly leases: Leases;
  readonly places: LeasesToRevokeOnClose;
  readonly updateLimiters: Map<string, Limiter>;
  readonly watching: LifecycleContext;
  /** Whether the client uses WebSockets. */
  readonly hasSockets: boolean;
}

/** Adds the derived methods to a client, or to a namespace whose keys have the prefix `prefix`. */
export function withDerivedMethods<
  Store extends Pick<Namespace, "get" | "put" | "delete" | "listPage">,
>(store: Store, parts: ClientParts & { readonly prefix: string }): Store & DerivedMethods {
  const { requester, leases, places, updateLimiters, watching, prefix } = parts;
  const updating = { ...watching, store, prefix, limiters: updateLimiters };
  const kv: Store & DerivedMethods = Object.assign<Store, DerivedMethods>(store, {
    update: (key, change, options = {}) => update(updating, key, { change, options }),
    list: (options = {}) =>
      iterateRangeEntries({ listPage: (page) => kv.listPage(page), timing: watching }, options),
    watch: (options = {}) => watch(watching, options, (asked) => requester.holdWrites(asked)),
    mirror: (prefix, options) => Mirror.open(watching, { prefix, options }),
    register: (key, value, options = {}) =>
      Registration.open({ ...watching, kv, leases, places }, { key, value, options }),
    collection: (prefix, schema, options) =>
      new Collection(kv, prefix, { schema, options, watching }),
  });
  return kv;
}
