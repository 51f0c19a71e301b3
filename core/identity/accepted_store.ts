// The store that an HTTP request is meant for, as a media range in `Accept`. Earlier releases refuse
// an unknown query parameter, and their CORS rules an unknown header, but they ignore this.

import type { StoreIdentity } from "./relation.ts";

const MEDIA_TYPE = "application/vnd.raftkv";

/** Returns the media range that names a store; null if nothing is known of it. */
export function encodeAcceptedStore({ clusterId, storeId }: StoreIdentity): string | null {
  // An id that is no token of HTTP is left out.
  const parameterOf = (name: string, id: string | null | undefined) =>
    /^[\w.-]+$/.test(id ?? "") ? `;${name}=${id}` : "";
  const parameters = parameterOf("cluster", clusterId) + parameterOf("store", storeId);
  return parameters === "" ? null : MEDIA_TYPE + parameters;
}

/** Returns the store that an `Accept` header names; it has no ids if the header names none. */
export function decodeAcceptedStore(accept: string): StoreIdentity {
  const start = accept.indexOf(MEDIA_TYPE);
  if (start < 0) return {};
  const [range = ""] = accept.slice(start).split(",", 1);
  return {
    clusterId: /[; ]cluster="?([\w.-]+)/.exec(range)?.[1],
    storeId: /[; ]store="?([\w.-]+)/.exec(range)?.[1],
  };
}
