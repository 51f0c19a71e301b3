// The findings of `raftkv health` about queues and schedules. They come from reads with the caller's
// token, so they name only queues that it may read.

import type { Finding } from "@raftkv/core/api/findings";
import { listQueues, MONITORED_MAX, queueFindingsOf } from "@raftkv/core/queues";
import type { Invocation } from "../../command.ts";
import { requestEach } from "../../connect/connection.ts";
import { queueStoreOf } from "../queue/store.ts";
import type { NodeView } from "./splits.ts";

/** Reads the queues at a node that can serve requests. It warns if they cannot be read. */
export async function checkQueues(
  invocation: Invocation,
  views: readonly NodeView[],
): Promise<readonly Finding[]> {
  // A node of a program's own state machine has no memory quota, and no queues.
  const node = views.find(({ health, status }) => health.status === "ok" && status?.memory);
  if (node === undefined) return [];
  const [result] = await requestEach(invocation, async (client) => {
    const { permissions: { read: readable }, timeMs: dateMs } = await client.describeNode();
    const store = queueStoreOf(client, { consistency: "stale" });
    const { queues, isCut } = await listQueues(store, { readable, dateMs, max: MONITORED_MAX });
    return { findings: queueFindingsOf(queues, dateMs), isCut };
  }, { urls: [node.endpoint] });
  if ("error" in result!) {
    const problem = `The queues could not be checked: ${result.error}`;
    return [{ kind: "queue", level: "warning", problem, remedy: "Try raftkv queue list." }];
  }
  // The limit keeps a probe short. To exceed it is no fault, so it must not fail `--fail-on warning`.
  if (result!.isCut) {
    const limit = `${MONITORED_MAX.queues} queues in ${MONITORED_MAX.databases} databases`;
    await invocation.output.note(`only the first ${limit} are checked: see raftkv queue list`);
  }
  return result!.findings;
}
