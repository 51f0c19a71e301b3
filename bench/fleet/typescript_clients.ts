// A fleet of TypeScript clients in one process. `client_protocol.ts` describes its input and output.

import { connect, type Kv, KvError, type Lease } from "@raftkv/client";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClientSettings } from "./client_protocol.ts";

const RETRY_MS = 1_000;

const settings: ClientSettings = JSON.parse(Deno.env.get("FLEET")!);

console.log("starting");
for (let client = 0; client < settings.size; client++) {
  setTimeout(() => start(client), 1_000 * client / settings.size);
}
await Deno.stdin.readable.pipeTo(new WritableStream());
Deno.exit(0);

function start(client: number): void {
  const { endpoints, token, ca } = settings;
  const kv = connect({ endpoints, token, tls: { ca } });
  void repeat(() => register(kv, client));
  void repeat(() => watch(kv, client));
}

async function repeat(work: () => Promise<void>): Promise<never> {
  for (;;) await work().catch(pauseAfter);
}

/** Pauses after a failed request. Any other error ends the program. */
async function pauseAfter(error: unknown): Promise<void> {
  if (!(error instanceof KvError)) throw error;
  await sleep(RETRY_MS);
}

/** Holds a key under a new lease, until that is lost. */
async function register(kv: Kv, client: number): Promise<void> {
  const lease = await kv.lease({ ttl: settings.leaseSeconds, timeoutMs: Infinity });
  const key = settings.servicePrefix + lease.id;
  if (await maybePut(kv, { key, lease })) console.log(`registered ${client} ${key}`);
  if (!lease.signal.aborted) await once(lease.signal, "abort");
  console.log(`lost ${client} ${key}`);
}

/** Tries to write a key for as long as its lease lives. */
async function maybePut(
  kv: Kv,
  { key, lease }: { readonly key: string; readonly lease: Lease },
): Promise<boolean> {
  const { signal } = lease;
  while (!signal.aborted) {
    try {
      await kv.put(key, "an address", { lease, signal, timeoutMs: Infinity });
      return true;
    } catch (error) {
      if (!signal.aborted) await pauseAfter(error);
    }
  }
  return false;
}

async function watch(kv: Kv, client: number): Promise<void> {
  for await (const { type } of kv.watch({ prefix: settings.configPrefix, initial: true })) {
    if (type === "reset") console.log(`watching ${client}`);
  }
}
