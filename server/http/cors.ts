// The CORS middleware. Hono's `cors` only adds headers, and its `csrf` only looks at forms. A node
// must also refuse writes from pages of other origins, and their reads under a foreign host name.

import type { Context, MiddlewareHandler } from "hono";
import type { Origins } from "../config/origins.ts";
import { failureResponse } from "../listener/message.ts";
import { newLazyOrStandardResponse } from "./adapter.ts";

/**
 * Refuses the requests of web pages from foreign origins, except reads under one of the node's own
 * host names, whose responses the browser hides from the page. Adds CORS headers for allowed
 * origins.
 */
export function cors(origins: Origins): MiddlewareHandler {
  const check: MiddlewareHandler = async (c, next) => {
    if (c.env?.isOriginChecked) return await next();
    const origin = c.req.header("origin");
    const host = hostOf(c);
    const failure = origins.denialOf({ method: c.req.method, origin, host });
    if (failure !== null) return newLazyOrStandardResponse(c, failureResponse(failure));
    await next();
    if (origins.isEmpty || c.res.status === 101) return;
    const { headers } = c.res;
    // No cache may return the response for one origin to another.
    const vary = headers.get("vary");
    headers.set("vary", vary === null ? "Origin" : `${vary}, Origin`);
    if (origin === undefined || origins.policyFor(origin, host) !== "allowed") return;
    headers.set("access-control-allow-origin", origins.hasAny ? "*" : origin);
    if (c.req.method === "OPTIONS" && c.req.header("access-control-request-method") !== undefined) {
      headers.set("access-control-allow-methods", headers.get("allow") ?? "");
      headers.set("access-control-allow-headers", ALLOWED_REQUEST_HEADERS);
      headers.set("access-control-max-age", PREFLIGHT_CACHE_SECONDS);
    } else {
      const exposed = [...headers.keys()].filter((name) => EXPOSED_HEADER_PATTERN.test(name));
      headers.set("access-control-expose-headers", exposed.join(", "));
    }
  };
  return (c, next) =>
    origins.isEmpty && c.req.header("origin") === undefined ? next() : check(c, next);
}

/**
 * Returns the host that the client has asked for. With HTTP/2 and `fetch` there is no `Host`
 * header, so it comes from the URL.
 */
export function hostOf({ req }: Pick<Context, "req">): string {
  return req.header("host") ?? URL.parse(req.url)?.host ?? "";
}

/**
 * Matches the API's response headers that CORS must expose, since browsers hide them from pages by
 * default.
 */
const EXPOSED_HEADER_PATTERN = /^raftkv-|^etag$|^idempotent|^retry|^server-t/;
const ALLOWED_REQUEST_HEADERS =
  "Accept, Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, Last-Event-ID, X-Request-Id";
const PREFLIGHT_CACHE_SECONDS = "600";
