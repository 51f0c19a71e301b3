// Configuration that is in force as soon as it is written. The program never sees half of a
// transaction, and keeps its settings through an outage.
//
//     deno run --allow-net --allow-env --allow-read examples/live_config.ts
//     raftkv put config/greeting "Good morning"

import { connect } from "@raftkv/client";

const tokenFile = Deno.env.get("RAFTKV_TOKEN_FILE");
await using kv = connect({
  endpoints: (Deno.env.get("RAFTKV_ENDPOINTS") ?? "http://localhost:8001").split(","),
  token: tokenFile === undefined ? undefined : () => Deno.readTextFile(tokenFile),
  onError: (error) => console.error(error.message),
});

const DEFAULTS = { greeting: "Hello" };

const config = await kv.mirror("config/");
Deno.addSignalListener("SIGTERM", () => config.close());

for await (const state of config.states()) {
  console.log(JSON.stringify({ ...DEFAULTS, ...Object.fromEntries(state) }));
}
