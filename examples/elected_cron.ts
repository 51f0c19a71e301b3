// A job that runs once in each period, on whichever host is up: start this on several.
//
//     deno run --allow-net --allow-env --allow-read --allow-sys=hostname examples/elected_cron.ts

import { setTimeout as sleep } from "node:timers/promises";
import { type Claim, connect, KvError, put } from "@raftkv/client";

const tokenFile = Deno.env.get("RAFTKV_TOKEN_FILE");
await using kv = connect({
  endpoints: (Deno.env.get("RAFTKV_ENDPOINTS") ?? "http://localhost:8001").split(","),
  token: tokenFile === undefined ? undefined : () => Deno.readTextFile(tokenFile),
  onError: (error) => console.error(error.message),
});
const everyMs = Number(Deno.env.get("EVERY_MS") ?? 60_000);
const ttl = Number(Deno.env.get("TTL_SECONDS") ?? 10);
const host = Deno.env.get("HOST_NAME") ?? Deno.hostname();

const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(name, () => stop.abort());

try {
  while (!stop.signal.aborted) {
    // Waits even through outages. The end of the block lets the next host take over at once.
    await using leadership = await kv.elect("cron", { value: host, ttl, signal: stop.signal });
    console.log(`${host} leads with token ${leadership.token}`);
    await lead(leadership);
    console.log(`${host} leads no more`);
  }
} catch (error) {
  if (!stop.signal.aborted) throw error;
}

/** Runs the job whenever it is due, until the leadership is lost or the program stops. */
async function lead(leadership: Claim): Promise<void> {
  const signal = AbortSignal.any([leadership.signal, stop.signal]);
  const request = { signal, timeoutMs: Infinity };
  try {
    for (;;) {
      // The last run may be that of another host.
      const last = await kv.get<{ at: string }>("cron/last-run", request);
      const waitMs = last === null ? 0 : Date.parse(last.value.at) + everyMs - Date.now();
      if (waitMs > 0) {
        await sleep(Math.min(waitMs, 60_000), undefined, { signal });
        continue;
      }
      // A process that was paused while it lost the leadership changes nothing.
      const run = await kv.txn()
        .if(leadership.held())
        .then(put("cron/last-run", { host, at: new Date().toISOString() }))
        .commit(request);
      if (!run.succeeded) return;
      // The job goes here. Its run is recorded first, so a crash skips it and does not repeat it.
      console.log(`${host} ran`);
    }
  } catch (error) {
    // A restore can leave the outcome of the write unknown. The next leader reads what it was.
    const isUnknown = error instanceof KvError && error.outcome === "unknown";
    if (!signal.aborted && !isUnknown) throw error;
  }
}
