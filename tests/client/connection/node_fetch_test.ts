import { assertEquals } from "@std/assert";
import { http2Fetch, httpsFetch } from "../../../client/runtime/node_fetch.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

for (const open of [httpsFetch, http2Fetch]) {
  Deno.test(`${open.name} returns a null body for status 204, 205 and 304`, async () => {
    await using site = new InProcessCluster();
    const [cert, key] = [site.tls["tls-cert"]!, site.tls["tls-key"]!]
      .map((path) => Deno.readTextFileSync(path));
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, cert: cert!, key: key!, onListen() {} },
      ({ url }) => new Response(null, { status: Number(url.split("/").at(-1)) }),
    );
    const { fetch, close } = open({ ca: site.read("ca.crt") });
    const request = { method: "GET", headers: {}, signal: new AbortController().signal };
    try {
      for (const status of [204, 205, 304]) {
        const response = await fetch(`https://localhost:${server.addr.port}/${status}`, request);
        assertEquals([response.status, response.body], [status, null]);
      }
    } finally {
      close();
    }
  });
}
