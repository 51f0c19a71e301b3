// Opens TCP connections. An attempt that fails or is given up leaves nothing behind.

import type { LookupAddress } from "node:dns";
import { once } from "node:events";
import { BlockList, connect, type LookupFunction, type Socket } from "node:net";
import { type Address, systemLookups } from "./lookup.ts";

/** Whether a URL asks for TLS. */
export function hasTls(url: string): boolean {
  return ["https:", "wss:"].includes(new URL(url).protocol);
}

/**
 * Connects with TCP_NODELAY. The signal ends the attempt, but has no effect once the connection is
 * returned.
 *
 * @throws {Error} if the lookup or the connection fails
 */
export async function connectTcp(address: Address, signal: AbortSignal): Promise<Socket> {
  // Deno honours a permission for a host name only if it resolves the name itself while it
  // connects.
  if (!hasNetPermission()) {
    return await systemLookups.runWithParallelLookup(
      address,
      signal,
      () => connectToPermittedAddresses(address, signal),
    );
  }
  const found = await systemLookups.lookUp(address, signal);
  return await waitUntilConnected(
    connect({ ...address, lookup: fixedResultDnsLookup(found) }),
    signal,
  );
}

/**
 * Connects, and skips the IP addresses that `--allow-net` does not cover. A permission for a host
 * name covers only its first address. For any other, Deno throws in a callback of its own, where no
 * caller can catch the error.
 */
function connectToPermittedAddresses(address: Address, signal: AbortSignal): Promise<Socket> {
  const blockList = new BlockList();
  const uncovered = new Set<string>();
  let first: string | undefined;
  const socket = connect({ ...address, blockList }).on("lookup", (error, ip, family) => {
    if (error || ip === (first ??= ip)) return;
    const host = `${family === 6 ? `[${ip}]` : ip}:${address.port}`;
    if (hasNetPermission(host)) return;
    blockList.addAddress(ip, family === 6 ? "ipv6" : "ipv4");
    uncovered.add(host);
  });
  return waitUntilConnected(socket, signal, uncovered);
}

function hasNetPermission(host?: string): boolean {
  return Deno.permissions.querySync({ name: "net", ...host && { host } }).state === "granted";
}

async function waitUntilConnected(
  socket: Socket,
  signal: AbortSignal,
  uncovered: ReadonlySet<string> = new Set(),
): Promise<Socket> {
  socket.on("error", () => {});
  try {
    await once(socket, "connect", { signal });
    return socket.setNoDelay(true);
  } catch (error) {
    socket.destroy();
    if (!(error instanceof AggregateError)) throw error;
    // The error for a host with several addresses has no message, so build one.
    const reasons = [
      ...error.errors.filter(({ code }) => code !== "ERR_IP_BLOCKED").map(({ message }) => message),
      ...Array.from(uncovered, (host) => `--allow-net does not cover ${host}`),
    ];
    throw new Error(reasons.join(", "), { cause: error });
  }
}

function fixedResultDnsLookup(found: LookupAddress[]): LookupFunction {
  return (_host, { all }, onDone) =>
    queueMicrotask(() => onDone(null, all ? found : found[0]?.address ?? "", found[0]?.family));
}
