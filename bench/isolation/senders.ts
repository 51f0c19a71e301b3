// The clients of a load. They encode a request once and parse little of its answer, since they share the
// processors with the nodes.

import { once } from "node:events";
import type { Route } from "../../server/operations/routes.ts";
import { headerName } from "@raftkv/core/api";
import { CLIENTS, type Store, times } from "./store.ts";

/** The fields of a request. */
export type Fields = Readonly<Record<string, unknown>>;

/** Sends a request, and returns `ok` or the code of the failure for each answer. It reads a stream until `over`. */
export type Sender = (
  target: Pick<Store, "url" | "token">,
  over: AbortSignal,
) => Promise<readonly string[]>;

/** Requests that are measured together. */
export interface Load {
  readonly name: string;
  /** Matches the answers that show that the requests did what they are meant to. */
  readonly expected: RegExp;
  /** Whether the requests are not repeated. */
  readonly isOnce?: boolean;
  /** Whether each node applies the request to many keys in one step, which may be a long turn. */
  readonly isAtomic?: boolean | undefined;
  /** The number of clients. Default: sixteen. */
  readonly clients?: number | undefined;
  readonly prepare: (store: Store) => readonly Sender[] | Promise<readonly Sender[]>;
}

/** Sends each request at least once, and again while there is time. Counts the answers. */
export async function sendFor(
  senders: readonly Sender[],
  { store, seconds, clients = CLIENTS }: {
    readonly store: Store;
    readonly seconds: number;
    readonly clients?: number | undefined;
  },
): Promise<ReadonlyMap<string, number>> {
  const answers = new Map<string, number>();
  const endMs = performance.now() + seconds * 1_000;
  const over = AbortSignal.timeout(seconds * 1_000 + STREAM_MS);
  let next = 0;
  await Promise.all(times(clients, async () => {
    do {
      const codes = await senders[next++ % senders.length]!(store, over);
      for (const code of codes) answers.set(code, (answers.get(code) ?? 0) + 1);
    } while (next < senders.length || performance.now() < endMs);
  }));
  return answers;
}

/** Creates the sender of an HTTP request. */
export function fetchSender(path: string, init: RequestInit): Sender {
  return async ({ url, token }, over) => {
    const headers = {
      authorization: `Bearer ${token}`,
      accept: "application/json",
      ...init.headers,
    };
    const response = await fetch(url + path, { ...init, headers });
    if (!response.ok) return [(await response.json()).error?.code ?? `${response.status}`];
    await response.body?.pipeTo(new WritableStream(), { signal: over }).catch((error) => {
      if (!over.aborted) throw error;
    });
    return ["ok"];
  };
}

/** Creates the sender of fields to a route. A field that the route lacks goes into the query. */
export function routeSender(
  { method, path, schema }: Route,
  fields: Fields,
  given: { accept?: string } = {},
): Sender {
  const headers: Record<string, string> = { ...given };
  const body: Record<string, unknown> = {};
  const query: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    const location = schema.locations.get(name) ?? "query";
    if (location === "body") body[name] = value;
    if (location === "header") headers[headerName(name)] = `${value}`;
    if (location === "path") path = path.replace(`{${name}}`, encodeURIComponent(`${value}`));
    if (location === "query") query.push(`${name}=${encodeURIComponent(`${value}`)}`);
  }
  return fetchSender(`${path}?${query.join("&")}`, {
    method,
    headers,
    body: schema.hasBody ? new TextEncoder().encode(JSON.stringify(body)) : null,
  });
}

/** Creates the sender of one frame on a socket of its own. It leaves at `over` if it has any answer. */
export function frameSender(messages: readonly Fields[]): Sender {
  const frame = JSON.stringify(messages.map((fields, id) => ({ id, ...fields })));
  return async ({ url, token }, over) => {
    const socket = new WebSocket(`${url}/v1/ws`, { headers: { authorization: `Bearer ${token}` } });
    const codes: string[] = [];
    const leaveIfDone = () => {
      const isWatching = messages[0]?.op === "watch" && codes.includes("ok");
      if (over.aborted ? codes.length > 0 : codes.length >= messages.length && !isWatching) {
        socket.close();
      }
    };
    socket.onopen = () => socket.send(frame);
    socket.onmessage = ({ data }) => {
      for (const [, code = "ok"] of data.matchAll(ANSWER)) codes.push(code);
      leaveIfDone();
    };
    over.addEventListener("abort", leaveIfDone);
    await once(socket, "close");
    over.removeEventListener("abort", leaveIfDone);
    return codes.length > 0 ? codes : ["closed"];
  };
}

const ANSWER = /\{"id":\w{1,4},"(?:result"|error":\{"code":"(\w{1,40}))/g;
/** The time for which streams go on after a load has sent its last request. */
const STREAM_MS = 1_000;
