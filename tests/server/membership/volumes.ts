// A cluster with TLS and tokens whose volumes can be lost, and what its operator does and sees.

import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Kv } from "@raftkv/client";
import {
  electionTimeout,
  type Flags,
  type InProcessCluster,
  type InProcessOptions,
} from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { until } from "../../support/harness/until.ts";

/** The command that messages name as the way out. */
export const RECOVER = "raftkv recover --force-new-cluster";

/** Returns the options of such a cluster, with further flags for every node. */
export function withTls(flags: Flags = {}): InProcessOptions {
  const timing = { "heartbeat-ms": "50", ...electionTimeout(400, 800) };
  return { security: "tls", flags: { ...timing, ...flags } };
}

/** Returns a client of one node, with the root token. */
export function clientOf(site: InProcessCluster, id: string): Kv {
  const tls = { ca: site.read("ca.crt") };
  return site.connect({ url: site.url(id) }, { token: site.root, tls, webSocket: false });
}

/** Starts nodes, and waits until each has the key and knows the directories of the others. */
export async function foundStore(
  site: InProcessCluster,
  key: string,
  ids: readonly string[],
): Promise<void> {
  await site.startMembers(ids);
  await until("a write", () => clientOf(site, ids[0]!).put(key, 1));
  for (const id of ids) await untilVoters(site, id, ids.length);
}

export async function untilVoters(
  site: InProcessCluster,
  id: string,
  count: number,
): Promise<void> {
  const client = clientOf(site, id);
  await until(`${id} to have met ${count} voters`, async () => {
    const { members, joint } = await client.members();
    const voters = members.filter((each) => each.role === "voter" && each.incarnation);
    return !joint && voters.length === count;
  });
}

export async function untilEnded(
  site: InProcessCluster,
  id: string,
  message: string,
): Promise<void> {
  let error: unknown;
  site.node(id).finished.catch((thrown) => error = thrown);
  assertStringIncludes(String(await until(`${id} to end`, () => error)), message);
}

/** Waits until a node reports a refused link for this reason. */
export async function untilRefused(site: InProcessCluster, reason: string): Promise<void> {
  await until(
    `a refusal with "${reason}"`,
    () => site.events.some((each) => "reason" in each && each.reason.includes(reason)),
  );
}

export async function keysAt(site: InProcessCluster, id: string): Promise<string[]> {
  const client = clientOf(site, id);
  const keys = [];
  for (const key of ["old", "new"]) if (await client.get(key)) keys.push(key);
  return keys;
}

export async function recoverAlone(site: InProcessCluster, id: string): Promise<void> {
  const where = ["--data", site.path(id), "--id", id, "--advertise", site.url(id)];
  assertEquals((await raftkv(["recover", "--force-new-cluster", "--yes", ...where])).code, 0);
  await site.startAt(id, { advertise: site.url(id), heal: "off" });
}

export async function backUp(site: InProcessCluster): Promise<void> {
  const headers = { authorization: `Bearer ${site.root}` };
  const response = await site.fetch("n1", "/v1/snapshot", { headers });
  await Deno.writeFile(site.path("backup"), await response.bytes());
}

export async function restoreBackup(site: InProcessCluster, ...ids: string[]): Promise<void> {
  await site.wipe(...ids);
  for (const id of ids) {
    const where = ["--data", site.path(id), "--id", id, "--cluster", site.list()];
    const { code } = await raftkv(["snapshot", "restore", site.path("backup"), ...where]);
    assertEquals(code, 0);
  }
}
