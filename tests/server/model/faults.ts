// Every kind of bad input, put into requests that are right but for it: what each is refused with.

import { LIMITS } from "@raftkv/core";
import { requestFieldsOf } from "@raftkv/core/api";
import { STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";
import type { Route } from "../../../server/operations/routes.ts";
import { integersBut, long, nested } from "../../support/harness/operations/bad_values.ts";
import { fixtureOf } from "../../support/harness/operations/fixtures.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import type { Call } from "./actions.ts";
import { TXN_FAULTS } from "./txn_faults.ts";

/** One thing that is wrong. */
export interface Fault {
  readonly name: string;
  /** The documented code. */
  readonly code: string;
  /** The request with it. */
  readonly put: (call: Call) => Call;
}

/**
 * All that can be wrong with a request of a route.
 *
 * @param cursor One that a list of all keys gave out.
 */
export function faultsOf(route: Route, cursor: string): Fault[] {
  const { schema, path } = route;
  return [
    ...Object.keys(schema.groups.query).flatMap((name) => queryFaults(route, name, cursor)),
    ...QUERY.map(([name, raw]): Fault => ({
      name: `query ${name}`,
      code: "invalid_argument",
      put: (call) => ({ ...call, raw }),
    })),
    ...schema.headers.flatMap(([, header]) => headerFaults(header)),
    ...(schema.name === "watch" ? headerFaults("last-event-id") : []),
    ...(path.endsWith("{key}") ? PATH_KEYS.map((key) => pathFault(path, key)) : []),
    ...(path.includes("{lease}") ? LEASE_IDS.map((id) => leaseFault(path, id)) : []),
    ...(schema.hasBody ? bodyFaults(route) : []),
    WRONG_METHOD,
  ];
}

const { keyBytesMax, requestBytesMax } = LIMITS;

const DURATIONS = ["", "0", "-1", "0.9ms", "60001", "60000000", "61s", "2m", "1e3", "x", "1M"];
const FLAGS = ["", "1", "yes", "True", "null"];
const BOUNDS = [long(keyBytesMax + 1), long(keyBytesMax * 1_000)];

const BAD_QUERY: Readonly<Record<string, readonly string[]>> = {
  timeout: DURATIONS,
  bookmark: DURATIONS,
  maxStaleness: [...DURATIONS, "1s"],
  minRevision: integersBut(1),
  revision: integersBut(1),
  limit: integersBut(1, LIMITS.listItemsMax),
  after: integersBut(0),
  lease: integersBut(1),
  ttl: integersBut(1, 1_000_000_000),
  consistency: ["", "Stale", "leases", "0"],
  explain: ["", "2", "yes"],
  all: FLAGS,
  prevKv: FLAGS,
  keysOnly: FLAGS,
  countOnly: FLAGS,
  order: ["", "ASC", "up", "0"],
  only: ["", "puts", "put,delete"],
  prefix: BOUNDS,
  start: BOUNDS,
  end: BOUNDS,
  startAfter: [long(STORED_KEY_BYTES_MAX + 1), long(keyBytesMax * 1_000)],
  endBefore: [long(STORED_KEY_BYTES_MAX + 1), long(keyBytesMax * 1_000)],
  details: FLAGS,
  collapse: FLAGS,
  sizes: FLAGS,
  delimiter: ["", ...BOUNDS],
  contains: ["", ...BOUNDS],
  values: FLAGS,
  wholeKey: FLAGS,
  ignoreCase: FLAGS,
  from: integersBut(1),
  timeMs: integersBut(0, 8_640_000_000_000_000),
  agoMs: integersBut(0),
  key: ["", ...BOUNDS],
  cursor: ["", "x", "AA", "Ag==", "!!", long(2_048_000)],
};

/** Query strings with a part that no route takes. */
const QUERY: readonly (readonly [name: string, raw: string])[] = [
  ["unknown", "retries=3"],
  ["unknown, misspelt", "Timeout=5s"],
  ["unknown, of an object", "__proto__=1"],
  ["without a name", "=1"],
  ["not UTF-8", "timeout=%ff"],
  ["a name that is not UTF-8", "%C0%80=1"],
  ["half an escape", "timeout=%5"],
];

function queryFaults(route: Route, name: string, cursor: string): Fault[] {
  const values = BAD_QUERY[name] ?? fixtureOf(route.name).invalid?.[name]?.map(([text]) => text);
  if (values === undefined) throw new Error(`The fixture of ${route.name} has no invalid ${name}`);
  const codeOf = name === "key" ? "invalid_key" : name === "cursor" ? "invalid_cursor" : null;
  const faults = values.map((value): Fault => ({
    name: `${name}=${value.slice(0, 30)} (${value.length})`,
    code: codeOf ?? "invalid_argument",
    put: (call) => withQuery(call, { [name]: value }),
  }));
  const twice: Fault = {
    name: `${name} twice`,
    code: "invalid_argument",
    put: (call) => ({ ...withQuery(call, {}, [name]), raw: `${name}=1&${name}=1` }),
  };
  const others = name === "cursor" ? cursorFaults(cursor) : [];
  const both = name === "start" ? [PREFIX_AND_START] : [];
  return [...faults, twice, ...others, ...both];
}

const PREFIX_AND_START: Fault = {
  name: "a prefix beside a start",
  code: "invalid_argument",
  put: (call) => withQuery(call, { prefix: "a", start: "a" }, ["key"]),
};

function cursorFaults(own: string): Fault[] {
  const fault = (name: string, fields: Readonly<Record<string, string>>): Fault => ({
    name: `cursor ${name}`,
    code: "invalid_cursor",
    put: (call) => withQuery(call, fields, ["prefix", "start", "end", "revision", "order"]),
  });
  return [
    fault("cut short", { cursor: own.slice(0, -3) }),
    fault("of another prefix", { cursor: own, prefix: "ab" }),
    fault("with more behind it", { cursor: `${own}AAAA` }),
    fault("of another order", { cursor: own, order: "desc" }),
    fault("of another revision", { cursor: own, revision: "1" }),
  ];
}

const NAMES_OF_SESSIONS = ["1/", "/1", "0/1", "1/0", "01/1", "-1/1", "1/1/1", "1/1.5", "1/a"];
const TAGS = ["", "5", '"5', 'w/"5"', '"1" "2"', "**", '*, "1"', '"5",'.repeat(65)];
const BAD_HEADERS: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  "idempotency-key": [
    ...[...NAMES_OF_SESSIONS, "1/9007199254740992", "9223372036854775808/1"].map((name) =>
      [name, "invalid_session"] as const
    ),
    ...["", "a b", "é", long(256), long(255_000)].map((name) =>
      [name, "invalid_argument"] as const
    ),
  ],
  "if-match": TAGS.map((tag) => [tag, "invalid_argument"]),
  "if-none-match": TAGS.map((tag) => [tag, "invalid_argument"]),
  "last-event-id": ["", "x", "-1", "1.5", "9007199254740991", "9223372036854775808"].map((
    id,
  ) => [id, "invalid_argument"]),
};

function headerFaults(header: string): Fault[] {
  const values = BAD_HEADERS[header];
  if (values === undefined) throw new Error(`What is no ${header} is not known here`);
  return values.map(([value, code]) => ({
    name: `${header}: ${value.slice(0, 30)} (${value.length})`,
    code,
    put: (call) => ({ ...call, headers: { ...call.headers, [header]: value } }),
  }));
}

/** Keys as they may stand in a path, and should not. */
const PATH_KEYS = [
  ...["", long(keyBytesMax + 1), long(keyBytesMax * 1_000), "%C3%A9".repeat(1_024) + "k"],
  ...["%", "%4", "%zz", "%ff", "%C3", "%C0%80", "%ED%A0%80", "%F4%90%80%80"],
];

function pathFault(path: string, key: string): Fault {
  return {
    name: `key ${key.slice(0, 30)} (${key.length})`,
    code: "invalid_key",
    put: (call) => ({ ...call, path: path.replace("{key}", key) }),
  };
}

/** Texts that are no lease id. */
const LEASE_IDS = ["0", "-1", "01", "9007199254740992", "9223372036854775808", "x", "1.5", "%00"];

function leaseFault(path: string, id: string): Fault {
  return {
    name: `lease ${id}`,
    code: "lease_not_found",
    put: (call) => ({ ...call, path: path.replace("{lease}", id) }),
  };
}

const WRONG_METHOD: Fault = {
  name: "another method",
  code: "method_not_allowed",
  put: (call) => ({ ...call, method: "PATCH" }),
};

/** No JSON, whatever is asked for. */
const NO_JSON = [
  ...["", "RaftKV", "{", "{'a':1}", '{"a":1,}', '{"a":01}', '{"a":NaN}', '{"a":"\n"}', '{"a":1}}'],
  ...['{"a":"\0"}', '{"a":"unclosed', "a=1", '{"a":1}\0', '{"a":.5}', '{"a":"\\x"}', "\u00a0{}"],
];

function bodyFaults(route: Route): Fault[] {
  const { name: operation } = route;
  const sample = Object.entries(JSON.parse(sampleRequest(route, "n").body!));
  const right = Object.fromEntries(sample.map(([name, value]) => [name, JSON.stringify(value)]));
  const fields = Object.keys(route.schema.groups.body);
  const required = requestFieldsOf(operation)
    .filter(({ name, isOptional }) => !isOptional && fields.includes(name));
  const whole = bodyOf(right);
  const most = requestBytesMax - whole.length;
  return [
    ...NO_JSON.map((body) => bodyFault("no JSON", body, "invalid_json")),
    bodyFault("not UTF-8", new Uint8Array([0x7b, 0xff, 0x7d]), "invalid_json"),
    ...["1", "null", "true", '"x"', "[]", `[${whole}]`].map((body) =>
      bodyFault("no object", body, "invalid_body")
    ),
    ...["unknown", "__proto__", "constructor", "Value", ""].map((name) =>
      bodyFault(`unknown field ${name}`, bodyOf({ ...right, [name]: "1" }), "invalid_body")
    ),
    ...[nested(200), nested(200_000), '{"a":'.repeat(200_000)].map((json) =>
      bodyFault("nested too deep", bodyOf({ ...right, unknown: json }), "invalid_body")
    ),
    bodyFault("too large by one", whole + " ".repeat(most + 1), "body_too_large"),
    {
      name: "too large by a thousand times",
      code: "body_too_large",
      put: (call) => ({
        ...withBody(call, whole),
        headers: { ...jsonHeaders(call), "content-length": `${1_000 * requestBytesMax}` },
      }),
    },
    ...required.map(({ name }) =>
      bodyFault(
        `without ${name}`,
        bodyOf(Object.fromEntries(Object.entries(right).filter(([each]) => each !== name))),
        "invalid_body",
      )
    ),
    ...fields.flatMap((field) => fieldFaults(operation, field, right)),
    ...(operation === "txn"
      ? TXN_FAULTS.map(([name, body, code]) => bodyFault(name, body, code))
      : []),
  ];
}

function fieldFaults(
  operation: string,
  field: string,
  right: Readonly<Record<string, string>>,
): Fault[] {
  const bad = fixtureOf(operation).invalid?.[field];
  if (bad === undefined) throw new Error(`The fixture of ${operation} has no invalid ${field}`);
  return bad.map(([json, code]) =>
    bodyFault(
      `${field}: ${json.slice(0, 30)} (${json.length})`,
      bodyOf({ ...right, [field]: json }),
      code,
    )
  );
}

function bodyFault(name: string, body: string | Uint8Array, code: string): Fault {
  const shown = typeof body === "string" ? body.slice(0, 30) : "";
  return { name: `${name}: ${shown}`, code, put: (call) => withBody(call, body) };
}

function bodyOf(fields: Readonly<Record<string, string>>): string {
  return `{${
    Object.entries(fields).map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")
  }}`;
}

function withBody(call: Call, body: string | Uint8Array): Call {
  return { ...call, headers: jsonHeaders(call), body };
}

function jsonHeaders({ headers }: Call): Call["headers"] {
  return { ...headers, "content-type": "application/json" };
}

function withQuery(
  call: Call,
  fields: Readonly<Record<string, string>>,
  without: readonly string[] = [],
): Call {
  const left = call.query.filter(([name]) => !(name in fields) && !without.includes(name));
  return { ...call, query: [...left, ...Object.entries(fields)] };
}
