// Stores lose all their machines under writes, and come back from a real S3-compatible server. The
// stores of a test share its server and run at the same time, since most of their time is waiting.

import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { setTimeout as sleep } from "node:timers/promises";
import type { Variables } from "../examples/guestbook_hosts.ts";
import { BucketServer } from "../support/harness/bucket_server.ts";
import { LINUX, needs } from "../support/needs.ts";
import { type Deployment, LoneStore, ServedCluster, ThreeCopies } from "./deployments.ts";

/** A restore may lack the writes of so long a time before the loss. */
const LOSS_MS_MAX = 10_000;
/** Long enough that a restore needs the log, and not only the first backup. */
const WRITING_MS = LOSS_MS_MAX + 3_000;
const WRITE_PAUSE_MS = 50;

Deno.test("[system] stores come back from MinIO", needs(LINUX, "minio"), async () => {
  await using server = await BucketServer.start("minio");
  await loseAll(server);
});

Deno.test("[system] stores come back from SeaweedFS", needs(LINUX, "weed"), async () => {
  await using server = await BucketServer.start("weed");
  await loseAll(server);
});

Deno.test("[system] stores come back from MinIO behind TLS", needs(LINUX, "minio"), async () => {
  await using server = await BucketServer.start("minio", { hasTls: true });
  await loseAll(server);
  const { DENO_CERT: _, ...withoutAuthority } = server.envOf("untrusted");
  await using store = new LoneStore();
  await assertRejects(() => store.start(withoutAuthority), Error, "invalid peer certificate");
});

async function loseAll(server: BucketServer): Promise<void> {
  // Each prefix begins with the one before it.
  const runs = [[ThreeCopies, "app"], [ServedCluster, "app2"], [LoneStore, "app2/lone"]] as const;
  const results = await Promise.allSettled(runs.map(async ([Kind, prefix]) => {
    await using deployment = new Kind();
    await loseAndRestore(deployment, server.envOf(prefix)).catch((cause) => {
      throw new Error(`${Kind.name} has failed:\n${deployment.output}`, { cause });
    });
  }));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function loseAndRestore(deployment: Deployment, env: Variables): Promise<void> {
  await deployment.start(env);
  const { sent, owed } = await writeForSomeTime(deployment);
  const { storeId } = (await deployment.read())[0]!;
  const lastWrite = deployment.write("in-flight").catch(() => {});
  const lossMs = performance.now();
  assertNoSecret(deployment.output, env);
  await deployment.lose();
  await lastWrite;
  if (deployment instanceof LoneStore) {
    await assertRejects(() => deployment.start(env), Error, `set to ${storeId}`);
  }

  await deployment.start({ ...env, RAFTKV_RESTORE: storeId });
  await deployment.write("restored");
  for (const content of await deployment.read()) {
    assertNotEquals(content.storeId, storeId);
    assert(content.notes.includes("restored"));
    const notes = content.notes.filter((note) => note.startsWith("note-")).sort();
    assertEquals(notes, sent.slice(0, notes.length), "The store never had these notes");
    const owedCount = owed(lossMs);
    assert(owedCount > 0 && notes.length >= owedCount, `${notes.length} of ${owedCount} notes`);
  }
  assertNoSecret(deployment.output, env);
}

/**
 * Writes one note after the other. `owed` returns how many of them a restore must have after a loss at
 * some time.
 */
async function writeForSomeTime(deployment: Deployment) {
  const sent: string[] = [];
  const timesMs: number[] = [];
  while (performance.now() < (timesMs[0] ?? Infinity) + WRITING_MS) {
    sent.push(`note-${`${sent.length}`.padStart(4, "0")}`);
    await deployment.write(sent.at(-1)!);
    timesMs.push(performance.now());
    await sleep(WRITE_PAUSE_MS);
  }
  const owed = (lossMs: number) => timesMs.filter((atMs) => atMs < lossMs - LOSS_MS_MAX).length;
  return { sent, owed };
}

function assertNoSecret(output: string, env: Variables): void {
  for (const name of ["RAFTKV_BACKUP_KEY", "RAFTKV_BACKUP_SECRET_ACCESS_KEY"]) {
    assert(!output.includes(env[name]!), `The output has ${name}`);
  }
}
