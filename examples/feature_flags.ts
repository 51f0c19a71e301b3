// Feature flags in a browser page that follow the store. This server mirrors them, and sends all of
// them at each change, so browsers need no access to the cluster and do not notice its outages.
//
//     deno run --allow-net --allow-env --allow-read examples/feature_flags.ts
//     raftkv put flags/dark-mode on

import { connect } from "@raftkv/client";

const tokenFile = Deno.env.get("RAFTKV_TOKEN_FILE");
await using kv = connect({
  endpoints: (Deno.env.get("RAFTKV_ENDPOINTS") ?? "http://localhost:8001").split(","),
  token: tokenFile === undefined ? undefined : () => Deno.readTextFile(tokenFile),
  onError: (error) => console.error(error.message),
});

const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Feature flags</title>
<style>
  :root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
  body { max-width: 30rem; margin: 2rem auto; padding: 0 1rem; }
</style>
<h1>Feature flags</h1>
<ul id="flags"></ul>
<script type="module">
  function follow() {
    const source = new EventSource("/events");
    source.onmessage = ({ data }) => {
      const items = Object.entries(JSON.parse(data)).map(([flag, value]) =>
        Object.assign(document.createElement("li"), { textContent: flag + ": " + value })
      );
      document.querySelector("#flags").replaceChildren(...items);
    };
    // By itself, an EventSource gives up after an error response, such as that of a proxy.
    source.onerror = () => {
      source.close();
      setTimeout(follow, 1000);
    };
  }
  follow();
</script>`;

const flags = await kv.mirror("flags/");
Deno.addSignalListener("SIGTERM", () => flags.close());
const pages = new Set<ReadableStreamDefaultController<Uint8Array>>();

await using _server = Deno.serve({
  hostname: "127.0.0.1",
  port: Number(Deno.env.get("PORT") ?? 8080),
  onListen: ({ port }) => console.log(`http://localhost:${port}`),
}, (request) => {
  switch (new URL(request.url).pathname) {
    case "/":
      return new Response(PAGE, { headers: { "content-type": "text/html; charset=utf-8" } });
    case "/events":
      return new Response(subscribe(), { headers: { "content-type": "text/event-stream" } });
    default:
      return new Response("Not found", { status: 404 });
  }
});

for await (const state of flags.states()) {
  const event = encodeEvent(state);
  for (const page of pages) page.enqueue(event);
}
for (const page of pages) page.close();

function subscribe(): ReadableStream<Uint8Array> {
  let page: ReadableStreamDefaultController<Uint8Array>;
  return new ReadableStream({
    start(controller) {
      page = controller;
      pages.add(page);
      page.enqueue(encodeEvent(flags.state));
    },
    cancel: () => void pages.delete(page),
  });
}

function encodeEvent(state: ReadonlyMap<string, unknown>): Uint8Array {
  return new TextEncoder().encode(`data: ${JSON.stringify(Object.fromEntries(state))}\n\n`);
}
