// `raftkv proxy`: gives a Deno KV program one address that survives the failure of a node.

import { type Command, defineCommand } from "../command.ts";

const LISTEN_DEFAULT = "127.0.0.1:8000";

/** Forwards KV Connect to a cluster until it is stopped. */
export const proxyCommand: Command = defineCommand({
  name: "proxy",
  summary: "Forward Deno.openKv(url) to a cluster, with failover",
  flags: [
    { name: "listen", value: "ADDRESS", summary: `address and port (default ${LISTEN_DEFAULT})` },
    {
      name: "allow-unauthenticated",
      value: "HOSTS",
      summary: "forward without tokens beyond loopback, as for serve",
    },
  ],
  details: [
    `Run it next to a program that opens http://${LISTEN_DEFAULT}, or /deno/NAME below it. When a ` +
    "node fails, the proxy retries on another node, and each write is applied once.",
    "The proxy forwards the program's token, and has no token of its own. Its --timeout is 30s " +
    "by default. After that time the program retries, unless a write may have been applied: then " +
    "it gets an error.",
    "A proxy that other machines can reach requires tokens, and a cluster that checks them, " +
    "unless it has --allow-unauthenticated.",
  ],
  examples: [
    { line: "raftkv proxy", meaning: "Serve the cluster on this machine at port 8000" },
    {
      line: "raftkv proxy --endpoints http://db2:8001 --listen 4512",
      meaning: "Serve another cluster at port 4512",
    },
  ],
  run: async (invocation) => {
    const { runProxy } = await import("./proxy/run_proxy.ts");
    return await runProxy(invocation, invocation.flags.get("listen") ?? LISTEN_DEFAULT);
  },
});
