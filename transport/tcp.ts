// Opens TCP connections. An attempt that fails or is given up leaves nothing behind.

import type { LookupAddress } from "node:dns";
import { once } from "node:events";
import { connect, type LookupFunction, type Socket, type TcpNetConnectOpts } from "node:net";
import { type Address, systemLookups } from "./lookup.ts";

/** Whether a URL asks for TLS. */
export function hasTls(url: string): boolean {
  return ["https:", "wss:"].includes(new URL(url).protocol);
}

/** Returns the host and the port of a URL of HTTP or WebSocket. */
export function addressOf(url: string): Address {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port || (hasTls(url) ? 443 : 80)) };
}

/**
 * Connects with TCP_NODELAY. The signal ends the attempt, but not a connection that was handed out.
 *
 * @throws {Error} if the lookup or the connection fails
 */
export async function connectTcp(address: Address, signal: AbortSignal): Promise<Socket> {
  // A permission for a name covers only the addresses that Deno looks up while it connects.
  if (Deno.permissions.querySync({ name: "net" }).state !== "granted") {
    return await systemLookups.accompany(address, signal, () => open(address, signal));
  }
  const found = await systemLookups.lookUp(address, signal);
  return await open({ ...address, lookup: answerWith(found) }, signal);
}

async function open(options: TcpNetConnectOpts, signal: AbortSignal): Promise<Socket> {
  const socket = connect(options).on("error", () => {});
  try {
    await once(socket, "connect", { signal });
    return socket.setNoDelay(true);
  } catch (error) {
    socket.destroy();
    if (!(error instanceof AggregateError)) throw error;
    // The failure of a host with several addresses has no message.
    throw new Error(error.errors.map(({ message }) => message).join(", "), { cause: error });
  }
}

function answerWith(found: LookupAddress[]): LookupFunction {
  return (_host, { all }, onDone) =>
    queueMicrotask(() => onDone(null, all ? found : found[0]?.address ?? "", found[0]?.family));
}
