// A Hono app with a store inside. Its own route counts visits, and the store's API, dashboard and
// reference are under `/store`, behind a password.
//
//     PASSWORD=secret deno run --allow-net --allow-env examples/hono_app.ts
//     curl localhost:8080
//     curl -u admin:secret localhost:8080/store/v1/kv/visits

import { setTimeout as delay } from "node:timers/promises";
import { Hono } from "hono";
import { basicAuth } from "hono/basic-auth";
import { bearerAuth } from "hono/bearer-auth";
import { some } from "hono/combine";
import { compress } from "hono/compress";
import { logger } from "hono/logger";
import { secureHeaders } from "hono/secure-headers";
import { RaftKV } from "@raftkv/raftkv";

const password = Deno.env.get("PASSWORD") ?? crypto.randomUUID();
// The middleware below asks for the password, so the store needs no tokens of its own.
await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });

const app = new Hono();
app.use(logger(), secureHeaders(), compress());

// This keeps track of the running handlers, and refuses new requests during the stop.
const pending = new Set<Promise<void>>();
let isStopping = false;
app.use(async (c, next) => {
  if (isStopping) return c.text("Stopping", 503);
  const handled = next();
  pending.add(handled);
  await handled.finally(() => pending.delete(handled));
});

app.get("/", async (c) => c.text(`Visit ${(await kv.increment("visits")).value}\n`));

// Browsers ask for the password. RaftKV's clients send it as their token.
app.use(
  "/store/*",
  some(bearerAuth({ token: password }), basicAuth({ username: "admin", password })),
);
app.route("/store", kv.node.app);

const server = Deno.serve({
  hostname: "127.0.0.1",
  port: Number(Deno.env.get("PORT") ?? 8080),
  onListen: ({ port }) => console.log(`http://localhost:${port}/store/ (admin, ${password})`),
}, app.fetch);

await new Promise<void>((resolve) => {
  Deno.addSignalListener("SIGINT", resolve);
  Deno.addSignalListener("SIGTERM", resolve);
});
isStopping = true;
// In Deno 2.9, `shutdown` breaks a request whose body is still arriving, so the handlers end first.
const drained = Promise.allSettled(pending).then(() => server.shutdown());
// A watch never finishes, so the wait has a limit. Closing the store then ends the watch.
await Promise.race([drained, delay(5_000, undefined, { ref: false })]);
await kv.close();
// A stalled client would keep the process alive.
Deno.exit();
