// A minimal server of KV Connect over one SQLite file, to compare with. The native module of `@deno/kv` is
// the backend of `denokv`: it decodes the requests, batches the writes and syncs them.

import { createRequire } from "node:module";
import { DENO_KV_PACKAGE } from "../tests/support/harness/large_package.ts";

const specifier = `npm:${DENO_KV_PACKAGE}`;
await import(specifier);
const native = createRequire(import.meta.resolve(specifier))("./_napi_index.cjs");
const database = native.open(Deno.args[0], false, false);
const metadata = {
  version: 3,
  databaseId: crypto.randomUUID(),
  endpoints: [{ url: "/data", consistency: "strong" }],
  token: "none",
  expiresAt: new Date(Date.now() + 86_400_000),
};
const PROTOBUF = { headers: { "content-type": "application/x-protobuf" } };

Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen: ({ port }) => console.log(port) },
  async (request) => {
    const body = await request.bytes();
    if (request.url.endsWith("/")) return Response.json(metadata);
    const call = request.url.endsWith("/atomic_write") ? native.atomicWrite : native.snapshotRead;
    return new Response(await call(database, body, false), PROTOBUF);
  },
);
