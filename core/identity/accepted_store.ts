// A client names the store that an HTTP request is meant for in a media range of the `Accept`
// header. A proxy or a CORS rule may refuse a header that it does not know, but passes this one.

import type { StoreIdentity } from "./relation.ts";

const RAFTKV_VENDOR_MEDIA_TYPE = "application/vnd.raftkv";

/**
 * Returns the `Accept` media range that names a store by its cluster id and store id, or null if it
 * has neither, or neither is a valid token.
 */
export function encodeStoreMediaRange({ clusterId, storeId }: StoreIdentity): string | null {
  // An id that is not a valid HTTP token is left out.
  const parameterOf = (name: string, id: string | null | undefined) =>
    /^[\w.-]+$/.test(id ?? "") ? `;${name}=${id}` : "";
  const parameters = parameterOf("cluster", clusterId) + parameterOf("store", storeId);
  return parameters === "" ? null : RAFTKV_VENDOR_MEDIA_TYPE + parameters;
}

/**
 * Returns the cluster id and store id in an `Accept` header. Ids that the header lacks are
 * undefined.
 */
export function decodeStoreMediaRange(accept: string): StoreIdentity {
  const start = accept.indexOf(RAFTKV_VENDOR_MEDIA_TYPE);
  if (start < 0) return {};
  const [range = ""] = accept.slice(start).split(",", 1);
  return {
    clusterId: /[; ]cluster="?([\w.-]+)/.exec(range)?.[1],
    storeId: /[; ]store="?([\w.-]+)/.exec(range)?.[1],
  };
}
