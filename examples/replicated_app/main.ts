// A guestbook that keeps its data in its own member of a RaftKV cluster. Copy this folder to start an
// app of your own. docs/guides/embedding.md says how it grows from one copy to three.
//
//     deno run -A --v8-flags=--max-semi-space-size=8,--heap-growing-percent=50 examples/replicated_app/main.ts
//
// config.ts lists the environment variables, and three_copies.ts runs a cluster on one machine.

import { startMember } from "@raftkv/embed/member";
import { createApp, runJobs } from "./app.ts";
import { env, hostname, port } from "./config.ts";
import { serve } from "./server.ts";

try {
  await run();
  Deno.exit(0);
} catch (error) {
  // Let a supervisor start the app again.
  console.error(`The app ends: ${error instanceof Error ? error.message : error}`);
  Deno.exit(1);
}

async function run(): Promise<void> {
  await using member = await startMember({ env });
  const stop = new AbortController();
  const resources = { db: await member.openKv(), stopping: stop.signal };
  const jobs = runJobs(resources);

  const signalled = Promise.withResolvers<void>();
  Deno.addSignalListener("SIGINT", signalled.resolve);
  Deno.addSignalListener("SIGTERM", signalled.resolve);
  const server = serve({
    hostname,
    port,
    onListen: ({ port }) => console.log(`Serving http://${hostname}:${port} as ${member.nodeId}`),
  }, createApp(member, resources).fetch);
  await Promise.race([signalled.promise, jobs.catch(() => {}), member.finished.catch(() => {})]);

  // The requests in flight and a running job still need the member.
  stop.abort();
  await Promise.allSettled([server[Symbol.asyncDispose](), jobs]);
  await member.close();
  // These throw if the member or the schedule has failed.
  await member.finished;
  await jobs;
}
