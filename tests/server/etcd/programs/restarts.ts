// Automatic compaction and a rolling restart, which each program meets sooner or later.

import { assertEquals } from "@std/assert";
import { until } from "../../../support/harness/until.ts";
import { ask } from "../../../deploy/ask.ts";
import type { Method, Reply, Request } from "../../../support/etcd/client.ts";
import { Gateway } from "../../../support/etcd/gateway.ts";
import { IS_CONTROL, Servers } from "../../../support/etcd/servers.ts";

/** Stands in for the default of 100,000 revisions. */
const HISTORY_REVISIONS = 100;
const WRITERS = 10;

/** Starts three nodes with a short history. etcd, as the control, keeps its default: all. */
export function startWithShortHistory(): Promise<Servers> {
  const flags = ["--history-revisions-max", `${HISTORY_REVISIONS}`];
  return Servers.start({ isSteady: true, flags });
}

/** Makes a call at the first node. It must succeed. */
export async function call(servers: Servers, [method, request]: [Method, Request]): Promise<Reply> {
  using gateway = new Gateway(servers.urls[0]!);
  const reply = await gateway.call(method, request);
  assertEquals(reply.message, undefined);
  return reply;
}

/** Writes a key that nobody watches until the present is compacted, then restarts each node. */
export async function compactAndRestart(servers: Servers): Promise<void> {
  await compact(servers);
  for (const node of servers.nodes) {
    if (IS_CONTROL && await servers.leader() === node) await moveLeader(servers, node.url);
    await node.stop();
    node.start();
    await servers.leader();
  }
}

/** `etcdctl watch` gives up if it comes to another member of etcd during an election. */
async function moveLeader(servers: Servers, url: string): Promise<void> {
  using other = new Gateway(servers.urls.find((each) => each !== url)!);
  const body = { targetID: (await other.call("status")).header?.member_id };
  const moved = await ask(`${url}/v3/maintenance/transfer-leadership`, { method: "POST", body });
  assertEquals(moved.status, 200, moved.text);
  await servers.leader();
}

async function compact(servers: Servers): Promise<void> {
  using gateway = new Gateway(servers.urls[0]!);
  const put = () => gateway.call("put", { key: "unwatched" });
  const revision = (await put()).header?.revision;
  for (let count = 0; count < 2 * HISTORY_REVISIONS; count += WRITERS) {
    await Promise.all(Array.from({ length: WRITERS }, put));
  }
  if (IS_CONTROL) return;
  await until(`revision ${revision} to be compacted`, async () => {
    const { message } = await gateway.call("range", { key: "unwatched", revision });
    return message?.includes("has been compacted");
  });
}
