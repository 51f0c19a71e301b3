// A server of TLS 1.3 refuses a client's certificate only after the client has finished its handshake.

import { connectTls } from "@raftkv/transport";
import { ETCD, Servers } from "../../support/etcd/servers.ts";
import { needs } from "../../support/needs.ts";
import { until } from "../../support/harness/until.ts";

Deno.test(
  "[system] a connection closes if the server ends it right after the handshake",
  needs(ETCD),
  async () => {
    await using etcd = await Servers.start({ isEtcd: true, size: 1, hasTls: true });
    const ca = Deno.readTextFileSync(etcd.path("ca.crt"));
    const { signal } = new AbortController();
    // The end arrives before the first write only in some rounds, and only from another process.
    for (let round = 0; round < 200; round++) {
      const socket = await connectTls(etcd.urls[0]!, { ca, protocol: "http/1.1", signal });
      socket.resume().write("GET / HTTP/1.1\r\n\r\n");
      await until("the close", () => socket.closed || socket.errored !== null);
      socket.destroy();
    }
  },
);
