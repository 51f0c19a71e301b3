// The loads of the benchmark: each case on each interface, and malformed requests made from the schemas.

import { once } from "node:events";
import { ROUTES, SOCKET_OPERATIONS } from "../../server/operations/routes.ts";
import { OPERATIONS } from "@raftkv/core/api";
import { setSocketTokenSchema } from "../../server/operations/auth.ts";
import { messageSchema, type RequestSchema } from "../../server/operations/operation.ts";
import { cancel, watch } from "../../server/operations/watch.ts";
import { FIXTURES } from "../../tests/support/harness/operations/fixtures.ts";
import type { Case } from "./case.ts";
import { denoKvCases } from "./deno_kv_cases.ts";
import { etcdLoads } from "./etcd_loads.ts";
import {
  fetchSender,
  type Fields,
  frameSender,
  type Load,
  routeSender,
  type Sender,
} from "./senders.ts";
import { CLIENTS, DENSE_VALUE, type Store, times } from "./store.ts";

const MESSAGES: readonly RequestSchema[] = [
  ...SOCKET_OPERATIONS.values(),
  ...[watch, cancel, setSocketTokenSchema, messageSchema("ping", {})],
];
const REFUSED = /^invalid_|_too_large$|^too_many_|_not_found$|^unauthenticated$/;

/**
 * Returns all loads.
 *
 * @throws {RangeError} if an operation has no case
 */
export function allLoads(fixtures: typeof FIXTURES = FIXTURES): readonly Load[] {
  for (const { name } of [...ROUTES.map(({ schema }) => schema), ...MESSAGES]) {
    if (!(name.replace("ByQuery", "") in fixtures)) throw noCase(name);
  }
  const idle: Sender = (_, over) => once(over, "abort").then(() => []);
  const put = { key: "put", value: DENSE_VALUE };
  return [
    { name: "no load", expected: /^ok$/, prepare: () => [idle] },
    {
      name: "no token",
      expected: /^unauthenticated$/,
      prepare: () =>
        sendersOf("put", { fields: put }).map(([, senderOf]) => senderOf(put))
          .map((send): Sender => ({ url }, over) => send({ url, token: "unknown" }, over)),
    },
    ...denoKvLoads(),
    ...Object.entries(fixtures).flatMap(([op, { expensive }]) => [
      ...expensive.flatMap((each) => legalLoads(op, each)),
      // A ping ignores its fields.
      {
        name: `${op}, malformed`,
        expected: op === "ping" ? /^(ok|invalid_body)$/ : REFUSED,
        isOnce: true,
        prepare: () => malformed(op),
      },
    ]),
    ...etcdLoads(),
  ];
}

/** Returns the interfaces that have an operation, each with its encoding. */
function sendersOf(op: string, { accept, copies }: Case) {
  const route = ROUTES.find(({ schema }) => schema.name === op);
  const found: [name: string, (fields: Fields) => Sender, RequestSchema][] = [];
  if (route !== undefined && copies === undefined) {
    found.push([
      "HTTP",
      (fields) => routeSender(route, fields, accept === undefined ? {} : { accept }),
      route.schema,
    ]);
  }
  const schema = MESSAGES.find(({ name }) => name === op);
  if (schema !== undefined && accept === undefined) {
    found.push([
      "WebSocket",
      (fields) => frameSender(times(copies ?? 1, () => ({ op, ...fields }))),
      schema,
    ]);
  }
  return found;
}

function legalLoads(op: string, legal: Case): Load[] {
  const { name, fields, isOnce = false, failure = "ok" } = legal;
  return sendersOf(op, legal).map(([over, senderOf]) => ({
    name: [op, name ?? [], over].flat().join(", "),
    expected: new RegExp(`^(ok|${failure})$`),
    isOnce,
    prepare: (store) =>
      Promise.all(
        times(isOnce ? CLIENTS : 1, async () =>
          senderOf(typeof fields === "function" ? await fields(store) : fields)),
      ),
  }));
}

/** Fills each field in turn, and an unknown one, with as much as its place holds. */
function malformed(op: string): Sender[] {
  return sendersOf(op, { fields: {} }).flatMap(([over, senderOf, { locations }]) =>
    [...locations.keys(), "unknown"].flatMap((name) => {
      const values = over === "HTTP" && locations.get(name) !== "body"
        ? [`,${" ".repeat(5_000)}x`, "9".repeat(15_000)]
        : [
          `${" ".repeat(1_500_000)}x`,
          times(128, () => ({ txn: { success: times(28, () => ({})) } })),
          [DENSE_VALUE],
        ];
      // Some fields take such a value.
      const spoiled = locations.has("timeout") ? { timeout: 0 } : {};
      return values.map((value) => senderOf({ ...spoiled, [name]: value }));
    })
  );
}

function denoKvLoads(): Load[] {
  const cases = denoKvCases();
  const sendersTo = (path: string, bodies: readonly Uint8Array[]) =>
    bodies.map((body) =>
      fetchSender(`/deno/bench${path}?timeout=60s`, { method: "POST", body: body as BodyInit })
    );
  return Object.values(OPERATIONS).filter(({ path }) => path.startsWith(OPERATIONS.kvConnect.path))
    .flatMap(
      (operation) => {
        const path = operation.path.slice(OPERATIONS.kvConnect.path.length);
        const name = `Deno KV ${path.slice(1) || "metadata"}`;
        const bodies = cases[path];
        if (bodies === undefined) throw noCase(name);
        const prepare = async (store: Store) => {
          const writes = sendersTo("/atomic_write", cases["/atomic_write"]!.legal);
          for (const send of writes) await send(store, new AbortController().signal);
          return sendersTo(path, bodies.legal);
        };
        return [
          { name, expected: /^ok$/, prepare },
          {
            name: `${name}, malformed`,
            expected: REFUSED,
            prepare: () => sendersTo(path, bodies.malformed),
          },
        ];
      },
    );
}

function noCase(operation: string): RangeError {
  return new RangeError(`Cannot measure the operation "${operation}": It has no case`);
}
