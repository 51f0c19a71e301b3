// Preloaded into a node, this delays each sync of a file's data by the parameter `ms` of its URL.

import { setTimeout as sleep } from "node:timers/promises";

const delayMs = Number(new URL(import.meta.url).searchParams.get("ms"));
const { syncData } = Deno.FsFile.prototype;

Deno.FsFile.prototype.syncData = async function (): Promise<void> {
  await Promise.all([syncData.call(this), sleep(delayMs)]);
};
