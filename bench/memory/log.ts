// The loads of the memory benchmark that make the log long.

import { put } from "@raftkv/client";
import type { Site } from "./site.ts";

const PATIENT = { timeoutMs: 60_000 };
const DOCUMENT_BYTES = 2_500;
const DOCUMENTS_PER_WRITE = 100;

/** Fills 80% of the quota with documents. The log grows while a snapshot writes them. */
export async function fillWithDocuments(site: Site): Promise<void> {
  const { client } = await site.leader();
  const { quotaBytes } = (await client.status()).memory!;
  const document = "d".repeat(DOCUMENT_BYTES);
  for (let count = 0; count * DOCUMENT_BYTES < 0.8 * quotaBytes!;) {
    const puts = Array.from({ length: DOCUMENTS_PER_WRITE }, () => put(`d/${count++}`, document));
    await client.txn().then(...puts).commit();
  }
}

/** Overwrites a key of 1 MB 1,200 times. A follower misses the second third, and then catches up. */
export async function overwriteLargeKey(site: Site): Promise<void> {
  const leader = await site.leader();
  const follower = site.nodes.find((node) => node !== leader)!;
  const value = "v".repeat(1_000_000);
  const write400 = () =>
    Promise.all(Array.from({ length: 8 }, async () => {
      for (let count = 0; count < 50; count++) await leader.client.put("large", value, PATIENT);
    }));
  await write400();
  await follower.stop();
  await write400();
  follower.start();
  await write400();
  await site.settled();
}

/** Overwrites four small keys 480,000 times, so that a restart finds a log of many entries. */
export async function overwriteSmallKeys(site: Site): Promise<void> {
  const { client } = await site.leader();
  for (let count = 0; count < 480_000;) {
    await Promise.all(Array.from({ length: 500 }, () => client.put(`k/${count % 4}`, count++)));
  }
}
