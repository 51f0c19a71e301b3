// A name server that gives every name the address 127.0.0.1, at its own pace.

import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { shell } from "./namespaces.ts";

/** A record of type A for the name in the question, with the address 127.0.0.1 (RFC 1035, section 4.1.3). */
const LOOPBACK_RECORD = Buffer.from("c00c000100010000000000047f000001", "hex");

/**
 * Becomes the name server of a scenario.
 *
 * @param delayMsOf Returns the time until the answer to a query, which may be infinite. The queries of one
 *   lookup come from one port.
 */
export async function serveNames(
  delayMsOf: (query: Buffer, port: number) => number,
): Promise<void> {
  const server = createSocket("udp4").bind(53, "127.0.0.1");
  server.on("message", (query, { port, address }) => {
    const delayMs = delayMsOf(query, port);
    if (delayMs === Infinity) return;
    const isOfTypeA = query.readUInt16BE(query.length - 4) === 1;
    // These flags and the count of records turn the query into a response.
    query.writeUInt16BE(0x8180, 2);
    query.writeUInt16BE(Number(isOfTypeA), 6);
    const response = isOfTypeA ? Buffer.concat([query, LOOPBACK_RECORD]) : query;
    setTimeout(() => server.send(response, port, address), delayMs);
  });
  await shell(`
    printf 'nameserver 127.0.0.1\\noptions timeout:30\\n' > /run/slow.conf
    # It may be a link into /run, which is empty in a scenario.
    own=$(realpath -m /etc/resolv.conf)
    [[ $own != /run/* ]] || install -D /dev/null $own
    mount --bind /run/slow.conf $own`);
}
