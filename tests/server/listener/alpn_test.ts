// The choice between HTTP/2 and HTTP/1.1 in a handshake, and the clients that offer both.

import { connect } from "node:tls";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";
import { curl } from "./curl.ts";

const IN_MEMORY = { data: ":memory:" };

function chosenProtocol(url: string, options: { ca: string; ALPNProtocols: string[] }) {
  const { hostname: host, port } = new URL(url);
  return new Promise((resolve, reject) => {
    let chosen: unknown;
    const socket = connect({ host, port: Number(port), ...options }, () => {
      chosen = socket.alpnProtocol;
      socket.destroy();
    });
    socket.on("error", reject).on("close", () => resolve(chosen));
  });
}

Deno.test("a node chooses HTTP/2 whenever a client offers it", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.tls, ...IN_MEMORY });
  const offers = [["h2", "http/1.1"], ["http/1.1", "h2"], ["h2"], ["http/1.1"]];
  const chosen = await Promise.all(
    offers.map((ALPNProtocols) => chosenProtocol(url, { ca: site.read("ca.crt"), ALPNProtocols })),
  );
  assertEquals(chosen, ["h2", "h2", "h2", "http/1.1"]);
});

Deno.test("a Deno HttpClient that fetches over HTTP/2 can also open a WebSocket to the node", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.tls, ...IN_MEMORY });
  using client = Deno.createHttpClient({ caCerts: [site.read("ca.crt")] });
  const body = JSON.stringify({ value: "text" });
  await (await fetch(`${node.url}/v1/kv/a`, { client, method: "PUT", body })).text();
  const kv = site.connect(node, {
    fetch: () => Promise.reject(new Error("The client has no WebSocket")),
    webSocket: (url, protocol) => new WebSocket(url, { protocols: [protocol], client }),
  });
  assertEquals((await kv.get("a"))?.value, "text");
});

Deno.test(
  "[system] curl over TLS can write and read a large value and gets body_too_large above the limit, on HTTP/2 and 1.1",
  needs("curl"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.tls, ...IN_MEMORY });
    const value = "v".repeat(1_000_000);
    const fitting = site.files.write("fitting", JSON.stringify({ value }));
    const tooLarge = site.files.write("large", JSON.stringify({ value: value.repeat(4) }));
    for (const protocol of ["--http2", "--http1.1"]) {
      const key = [protocol, "--cacert", site.path("ca.crt"), `${url}/v1/kv/${protocol}`];
      assertEquals((await curl([...key, "--upload-file", fitting])).status, 200);
      assert((await curl(key)).body.includes(value));
      assertStringIncludes(
        (await curl([...key, "--upload-file", tooLarge])).body,
        "body_too_large",
      );
    }
  },
);

Deno.test(
  "[system] the dashboard edits a key and shows live changes over TLS",
  needs("chromium"),
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.tls, ...IN_MEMORY });
    const kv = site.connect(node, { tls: { ca: site.read("ca.crt") } });
    await kv.put("greeting", 1);
    await using page = await BrowserPage.open(node.url, { ignoreHTTPSErrors: true });
    for (const name of ["Keys", "greeting", "Edit"]) await page.click(name);
    await page.fill("Value", "2");
    await page.click("Save");
    await until("the write", async () => (await kv.get("greeting"))?.value === 2);
    await kv.put("latecomer", 1);
    await page.shows("body", /latecomer/);
  },
);
