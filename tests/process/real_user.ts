// A user of the workloads on the real network and clock.

import type { ConnectOptions, Fetch } from "@raftkv/client";
import type { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import { CLIENT_FACTORY_BY_PROTOCOL, User } from "../../sim/nodes/workloads/user.ts";
import { systemTimers } from "../../client/time/timers.ts";

/** The ways of the client to a node. */
export const TRANSPORTS = ["WebSocket", "HTTP/1.1", "HTTP/2"] as const;

/** The choices of a program, beside the options of its client. */
export interface RealUserOptions extends Omit<ConnectOptions, "tls"> {
  readonly draw: RandomDataSource;
  readonly transport?: typeof TRANSPORTS[number];
  readonly protocol?: keyof typeof CLIENT_FACTORY_BY_PROTOCOL;
  readonly ca?: string;
}

/** Starts a program. Its default timeout is longer than any election. */
export function realUser(options: RealUserOptions): User {
  const { draw, transport = "WebSocket", protocol = "native", ca, ...given } = options;
  const http2 = transport === "HTTP/2";
  const client = Deno.createHttpClient({ caCerts: ca ? [ca] : [], http1: !http2, http2 });
  const send: Fetch = (url, init) => fetch(url, { ...init, client });
  const way = transport !== "WebSocket" ? { fetch: send } : ca ? { tls: { ca } } : {};
  const timers = { ...systemTimers, dateMs: Date.now };
  const connect = { timers, timeoutMs: 60_000, ...way, ...given };
  const resources = new AsyncDisposableStack();
  resources.use(client);
  return new User(
    { connect, fetch: send, draw, protocol: CLIENT_FACTORY_BY_PROTOCOL[protocol] },
    resources,
  );
}
