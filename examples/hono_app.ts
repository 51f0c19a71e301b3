// A Hono app with a store inside. Its own route counts visits, and the store's API, dashboard and
// reference are under `/store`, behind a password.
//
//     PASSWORD=secret deno run --allow-net --allow-env examples/hono_app.ts
//     curl localhost:8080
//     curl -u admin:secret localhost:8080/store/v1/kv/visits

import { Hono } from "hono";
import { basicAuth } from "hono/basic-auth";
import { bearerAuth } from "hono/bearer-auth";
import { some } from "hono/combine";
import { compress } from "hono/compress";
import { logger } from "hono/logger";
import { secureHeaders } from "hono/secure-headers";
import { RaftKV } from "@raftkv/raftkv";

const password = Deno.env.get("PASSWORD") ?? crypto.randomUUID();
await using kv = await RaftKV.open();

const app = new Hono();
app.use(logger(), secureHeaders(), compress());
app.get("/", async (c) => c.text(`Visit ${(await kv.increment("visits")).value}\n`));

// Browsers ask for the password. RaftKV's client and `Deno.openKv` send it as their token.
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
// The store closes first, since the server would wait for its watches.
Deno.addSignalListener("SIGTERM", () => kv.close().then(() => server.shutdown()));
await server.finished;
