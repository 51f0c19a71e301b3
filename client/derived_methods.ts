// The methods that run on top of the basic requests, alike in a client and in its namespaces.

import type { Namespace } from "./client.ts";
import { Collection } from "./collection/collection.ts";
import { Registration } from "./lease/registration.ts";
import { update } from "./updater.ts";
import { iterateRangeEntries } from "./watch/listing.ts";
import { Mirror } from "./watch/mirror.ts";
import { watch } from "./watch/watcher.ts";
import type { ClientParts } from "./parts.ts";

/** The methods that {@linkcode withDerivedMethods} adds. */
export type DerivedMethods = Pick<
  Namespace,
  "update" | "list" | "watch" | "mirror" | "register" | "collection"
>;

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
