// Requests of the model as they go over HTTP.

import {
  type Action,
  type Call,
  incrementJson,
  type Once,
  type RouteKind,
  txnJson,
} from "./actions.ts";
import type { ModelApi } from "./api.ts";
import { deletionOf, keyOf } from "./values.ts";

type Query = Call["query"];

/** The request of an action; of a list, that of its first page. */
export function callOf(action: Exclude<Action, { readonly do: "wait" }>, api: ModelApi): Call {
  const { revision } = api.store;
  switch (action.do) {
    case "get": {
      const held = `W/"7", "${
        api.store.get(keyOf(action.key), at(action.back, api))?.modRevision ?? 0
      }"`;
      return {
        ...keyCall(action.route, action.key),
        method: action.head ? "HEAD" : "GET",
        query: [...keyQuery(action.route, action.key), ...revisionQuery(action.back, api)],
        headers: {
          ...(action.raw ? { accept: "application/octet-stream" } : {}),
          ...(action.holds ? { "if-none-match": held } : {}),
        },
      };
    }
    case "put": {
      const { route, key, value, raw, prevKv, end } = action;
      const query = [...keyQuery(route, key), ...flag("prevKv", prevKv), ...numbers(end)];
      const headers = headersOf(action, api);
      return raw
        ? {
          ...keyCall(route, key),
          method: "PUT",
          query,
          headers: { ...headers, "content-type": "application/octet-stream" },
          body: value.bytes,
        }
        : { ...keyCall(route, key), method: "PUT", query, headers, body: `{${value.sent}}` };
    }
    case "delete": {
      const query = [...keyQuery(action.route, action.key), ...flag("prevKv", action.prevKv)];
      const headers = headersOf(action, api);
      return { ...keyCall(action.route, action.key), method: "DELETE", query, headers };
    }
    case "list": {
      const { route, range, back, order, limit, keysOnly } = action;
      const path = route === "kv" ? "/kv" : "/v1/kv";
      const query = [
        ...rangeQuery(range),
        ...revisionQuery(back, api),
        ...(order === "desc" ? [["order", order] as const] : []),
        ...numbers({ limit }),
        ...flag("keysOnly", keysOnly),
      ];
      const headers: Call["headers"] = route === "lines" ? { accept: "application/x-ndjson" } : {};
      return { method: "GET", path, query, headers, body: null };
    }
    case "count": {
      const query = [["countOnly", "true"] as const, ...rangeQuery(action.range)];
      return get("/v1/kv", [...query, ...revisionQuery(action.back, api)]);
    }
    case "deleteRange": {
      const query = [...rangeQuery(deletionOf(action.range)), ...flag("prevKv", action.prevKv)];
      const headers = nameHeader(action.once, api);
      return { method: "DELETE", path: "/v1/kv", query, headers, body: null };
    }
    case "txn":
      return post("/v1/txn", txnJson(action.txn), nameHeader(action.once, api));
    case "increment":
      return post("/v1/increment", incrementJson(action.operation), nameHeader(action.once, api));
    case "grant": {
      const lease = action.lease === null ? "" : `,"lease":"${action.lease}"`;
      return post("/v1/leases", `{"ttl":${action.ttl}${lease}}`, nameHeader(action.once, api));
    }
    case "keepAlive":
      return post(`/v1/leases/${action.lease}/keepalive`, null, nameHeader(action.once, api));
    case "revoke": {
      const headers = nameHeader(action.once, api);
      return {
        method: "DELETE",
        path: `/v1/leases/${action.lease}`,
        query: [],
        headers,
        body: null,
      };
    }
    case "timeToLive":
      return get(`/v1/leases/${action.lease}`, []);
    case "leases":
      return get("/v1/leases", numbers({ after: action.after, limit: action.limit }));
    case "compact": {
      const target = Math.max(1, revision - action.back);
      return post("/v1/compact", `{"revision":${target}}`, nameHeader(action.once, api));
    }
    case "openSession":
      return post("/sessions", null, {});
    case "watch": {
      const from = api.revisionOf(action.back);
      const query = [
        ...rangeQuery(action.range),
        ...(from === null || action.resumes ? [] : numbers({ revision: from })),
        ...flag("prevKv", action.prevKv),
        ...(action.only === null ? [] : [["only", action.only] as const]),
      ];
      const last = from === null || !action.resumes ? {} : { "last-event-id": `${from - 1}` };
      const headers = { accept: "application/x-ndjson", ...last };
      return { method: "GET", path: "/v1/watch", query, headers, body: null };
    }
  }
}

/** The target of a call. */
export function targetOf({ path, query, raw }: Call): string {
  const pairs = query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const text = [...pairs, ...(raw === undefined ? [] : [raw])].join("&");
  return text === "" ? path : `${path}?${text}`;
}

function at(back: number | null, api: ModelApi): number {
  return api.revisionOf(back) ?? api.store.revision;
}

function keyCall(route: RouteKind, key: string): Pick<Call, "path" | "body"> {
  const encoded = encodeURIComponent(key);
  switch (route) {
    case "kv":
      return { path: `/kv/${encoded}`, body: null };
    case "v1":
      // A slash may stand as it is.
      return { path: `/v1/kv/${encoded.replaceAll("%2F", "/")}`, body: null };
    case "byQuery":
      return { path: "/v1/key", body: null };
  }
}

function keyQuery(route: RouteKind, key: string): Query {
  return route === "byQuery" ? [["key", key]] : [];
}

function get(path: string, query: Query): Call {
  return { method: "GET", path, query, headers: {}, body: null };
}

function post(path: string, body: string | null, headers: Call["headers"]): Call {
  return { method: "POST", path, query: [], headers, body };
}

function rangeQuery(range: object): Query {
  return Object.entries(range).map(([name, value]) => [name, `${value}`] as const);
}

function revisionQuery(back: number | null, api: ModelApi): Query {
  return numbers({ revision: api.revisionOf(back) });
}

function numbers(fields: Readonly<Record<string, number | null | undefined>>): Query {
  return Object.entries(fields).flatMap(([name, value]) =>
    value === null || value === undefined ? [] : [[name, `${value}`] as const]
  );
}

function flag(name: string, isSet: boolean): Query {
  return isSet ? [[name, "true"]] : [];
}

function headersOf(
  { ifMatch, ifNoneMatch, once }: Extract<Action, { readonly do: "put" | "delete" }>,
  api: ModelApi,
): Call["headers"] {
  const tag = (name: string, given: "*" | number | null): Call["headers"] =>
    given === null ? {} : { [name]: given === "*" ? "*" : `"${given}"` };
  return {
    ...tag("if-match", ifMatch),
    ...tag("if-none-match", ifNoneMatch),
    ...nameHeader(once, api),
  };
}

function nameHeader(once: Once, api: ModelApi): Call["headers"] {
  return once === null ? {} : { "idempotency-key": api.nameOf(once) };
}
