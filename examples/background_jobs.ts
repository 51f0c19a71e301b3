// Sends a welcome mail for each new user, in the background. Start any number of workers:
//
//     deno run --allow-net --allow-env --allow-read examples/background_jobs.ts work
//     deno run --allow-net --allow-env --allow-read examples/background_jobs.ts sign-up ada@example.com nobody
//     deno run --allow-net --allow-env --allow-read examples/background_jobs.ts status

import { type KvDelivery, openKv } from "@raftkv/denokv";

interface Job {
  readonly address: string;
}

const [command = "status", ...addresses] = Deno.args;
const tokenFile = Deno.env.get("RAFTKV_TOKEN_FILE");
await using kv = await openKv({
  database: "jobs",
  // A worker waits for a store that starts later than itself.
  timeoutMs: command === "work" ? Infinity : 10_000,
  endpoints: (Deno.env.get("RAFTKV_ENDPOINTS") ?? "http://localhost:8001").split(","),
  token: tokenFile === undefined ? undefined : () => Deno.readTextFile(tokenFile),
  onError: (error) => console.error(error.message),
});

if (command === "sign-up") await Promise.all(addresses.map(signUp));
else if (command === "work") await work();
else await printStatus();

/** Stores the user and the job in one write: there is never one without the other. */
async function signUp(address: string): Promise<void> {
  const job: Job = { address };
  const { ok } = await kv.atomic()
    .check({ key: ["users", address], versionstamp: null })
    .set(["users", address], { since: new Date() })
    .enqueue(job, { backoffSchedule: [100, 500] })
    .commit();
  console.log(`${address}: ${ok ? "signed up" : "exists already"}`);
}

/** Handles jobs until SIGINT or SIGTERM, and then finishes those that it has begun. */
async function work(): Promise<void> {
  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(name, () => stop.abort());
  }
  const onError = (error: unknown) => console.log(`${error}`);
  await kv.listenQueue(welcome, { concurrency: 8, signal: stop.signal, onError });
}

/** A job may come twice, so it leaves a mark. Only a crash between mail and mark repeats a mail. */
async function welcome({ address }: Job, { signal }: KvDelivery): Promise<void> {
  if ((await kv.get(["welcomed", address])).value !== null) return;
  if (!address.includes("@")) throw new Error(`Cannot send to ${address}`);
  // Another worker may have the job by now.
  signal.throwIfAborted();
  console.log(`sent to ${address}`);
  await kv.set(["welcomed", address], new Date());
}

async function printStatus(): Promise<void> {
  const { ready, delayed, running } = await kv.queueStats();
  console.log(`${ready + delayed} waiting, ${running} running`);
  for await (const { value, attempts, error } of kv.failedMessages<Job>()) {
    console.log(`${value.address} failed ${attempts} times: ${error}`);
  }
}
