// A registry of services: each instance is listed for as long as it lives, and everyone sees the
// same list.
//
//     deno run --allow-net --allow-env --allow-read examples/service_registry.ts register api http://10.0.0.1:80
//     deno run --allow-net --allow-env --allow-read examples/service_registry.ts follow api

import { connect } from "@raftkv/client";

const tokenFile = Deno.env.get("RAFTKV_TOKEN_FILE");
await using kv = connect({
  endpoints: (Deno.env.get("RAFTKV_ENDPOINTS") ?? "http://localhost:8001").split(","),
  token: tokenFile === undefined ? undefined : () => Deno.readTextFile(tokenFile),
  onError: (error) => console.error(error.message),
});
const [command, service = "api", url = ""] = Deno.args;
const prefix = `services/${service}/`;

if (command === "register") await register();
else await follow();

/** The key goes when the client is closed, or ten seconds after this process has died. */
async function register(): Promise<void> {
  await kv.register(prefix + crypto.randomUUID(), { url }, { ttl: 10 });
  const stopped = Promise.withResolvers<void>();
  for (const name of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(name, stopped.resolve);
  console.log(`registered ${url}`);
  await stopped.promise;
}

async function follow(): Promise<void> {
  const instances = await kv.mirror<{ url: string }>(prefix);
  Deno.addSignalListener("SIGTERM", () => instances.close());
  for await (const state of instances.states()) {
    // An instance that restarts after a crash has two keys until the old one expires.
    const urls = new Set(Array.from(state.values(), ({ url }) => url));
    console.log([...urls].sort().join(" ") || "none");
  }
}
