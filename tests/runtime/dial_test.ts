// What the runtime keeps of connections that never came about.

import { assertLess } from "@std/assert";
import { Ports } from "../support/harness/ports.ts";
import { run, runOrThrow } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";
import { needs } from "../support/needs.ts";
import { assertFault, resultOfScript } from "./fault.ts";

Deno.test("a TLS socket whose connection is refused is never freed", async () => {
  using ports = new Ports();
  const keptBy = async (module: string) =>
    await resultOfScript(
      `import { connect } from "${module}";
      const sockets = [];
      while (sockets.length < 50) {
        await new Promise((resolve) => {
          const socket = connect({ host: "127.0.0.1", port: ${ports.numbers[0]} });
          sockets.push(new WeakRef(socket.on("error", () => {}).on("close", resolve)));
        });
      }
      await new Promise((resolve) => setImmediate(resolve));
      gc();
      console.log(sockets.filter((socket) => socket.deref()).length);`,
      { flags: ["--v8-flags=--expose-gc", "--allow-net=127.0.0.1", "--allow-env"] },
    ) as number;
  assertLess(await keptBy("node:net"), 25);
  assertFault(await keptBy("node:tls") === 50, {
    "transport/tls/connect.ts": "unverifiedClientHandshake needs no connected socket",
  });
});

Deno.test(
  "[system] aborting a fetch leaves its DNS lookup running, and later fetches of the same host start their own",
  needs(NETWORK_NAMESPACES),
  async () => {
    using files = new TemporaryDirectory();
    const resolver = files.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:30\n");
    // Each lookup that runs has a UDP socket.
    const script = files.write(
      "script.js",
      `const server = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 53 });
    const ports = new Set();
    for (let count = 1; count <= 5; count++) {
      const attempt = new AbortController();
      const sent = fetch("http://silent.test", attempt).catch(() => {});
      while (ports.size < count) ports.add((await server.receive())[1].port);
      attempt.abort();
      await sent;
    }
    server.close();
    console.log(Deno.readTextFileSync("/proc/net/udp").trim().split("\\n").length - 1);
    Deno.exit(0);`,
    );
    const lines = `ip link set lo up; mount --bind "$1" /etc/resolv.conf
    exec "$0" run -A --no-config --unstable-net "$2"`;
    const args = ["--net", "--mount", "sh", "-ec", lines, Deno.execPath(), resolver, script];
    const running = Number(await runOrThrow("unshare", args, { env: { NO_PROXY: "*" } }));
    assertFault(running > 1, {
      "client/runtime/deno_lookups.ts": "Deno needs no lookup of the client's own",
      "server/host/system_network.ts": "fetch needs no shared lookup beside it",
    });
  },
);

Deno.test(
  "[system] closing a Deno.connectTls connection during its handshake leaks the file descriptor",
  needs(NETWORK_NAMESPACES),
  async () => {
    const kept = await resultOfScript(
      `const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const countOpen = () => [...Deno.readDirSync("/proc/self/fd")].length;
    const before = countOpen();
    for (let count = 0; count < 50; count++) {
      const connection = await Deno.connectTls(listener.addr);
      const handshake = connection.handshake().catch(() => {});
      connection.close();
      await handshake;
    }
    console.log(countOpen() - before);`,
      { flags: ["--allow-all"] },
    ) as number;
    assertFault(kept >= 50, { "transport/tls/connect.ts": "probeThatServerResponds can go" });
  },
);

Deno.test(
  "[system] --allow-net for a host name covers only the first address that the name resolves to",
  needs(NETWORK_NAMESPACES),
  async () => {
    using files = new TemporaryDirectory();
    const hosts = files.write("hosts", "127.0.0.4 kv.test\n127.0.0.5 kv.test\n");
    const script = files.write(
      "script.js",
      `import { connect } from "node:net";
    connect({ host: "kv.test", port: 8001 }).on("error", () => {});`,
    );
    const lines = `ip link set lo up; mount --bind "$1" /etc/hosts
    exec "$0" run --no-config --no-prompt --allow-net=kv.test "$2"`;
    const args = ["--net", "--mount", "sh", "-ec", lines, Deno.execPath(), hosts, script];
    const { stdout, stderr } = await run("unshare", args);
    assertFault((stdout + stderr).includes("Uncaught NotCapable"), {
      "transport/tcp.ts": "connectToPermittedAddresses needs no list of blocked addresses",
    });
  },
);
