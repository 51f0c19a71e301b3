// A program for Deno and Node. It writes at a name whose lookup is slow, fails at one without an answer, and
// writes at the first again. It prints the last failure.

import { connect } from "@raftkv/client";

const runtime = "Deno" in globalThis ? "deno" : "node";

async function writeAt(host: string): Promise<void> {
  // The lookup takes more than a third of this.
  const kv = connect({ endpoints: [`http://${host}:8001`], discover: false, timeoutMs: 14_000 });
  await kv.put(host, 1);
  await kv.close();
}

await writeAt(`slow-${runtime}.test`);
const kv = connect({
  endpoints: [`http://silent-${runtime}.test:8001`],
  webSocket: false,
  timeoutMs: 300,
});
let failure: unknown;
for (let count = 0; count < 40; count++) failure = await kv.get("a").catch((error) => error);
// Node has only one more thread for lookups.
await writeAt(`quick-${runtime}.test`);
console.log(`${failure}`);
