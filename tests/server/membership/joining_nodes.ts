// The settings of nodes that join each other, and requests to them.

import type { FailureBody, MemberJson, MembersAnswer, MembersBody } from "@raftkv/core/api";
import type { RunningNode } from "@raftkv/server";
import {
  electionTimeout,
  type InProcessOptions,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";

/** Keeps the leader on a busy machine. A single node leads at once, without a timeout. */
export const JOINING: InProcessOptions = {
  security: "none",
  flags: { "heartbeat-ms": "20", ...electionTimeout(15_000, 20_000) },
};
/** Lets a node without a leader campaign soon, or ask whether it was removed. */
export const HASTY = electionTimeout(500, 1_000);

export async function members({ url }: RunningNode): Promise<MembersAnswer> {
  const response = await fetch(`${url}/cluster/members`);
  const body = await response.json();
  if (!response.ok) throw new Error(body.error.code);
  return body;
}

export async function change(
  { url }: RunningNode,
  body: MembersBody,
): Promise<MembersAnswer & Partial<FailureBody>> {
  const init = { method: "POST", body: JSON.stringify(body) };
  for (;;) {
    const answer = await (await fetch(`${url}/cluster/members`, init)).json();
    if (answer.error?.code !== "change_in_progress") return answer;
  }
}

/** Waits until `asked` shows the node in this role. */
export function inRole(
  asked: RunningNode,
  node: RunningNode,
  role: MemberJson["role"],
): Promise<unknown> {
  return until(`${node.nodeId} to be a ${role}`, async () => {
    const answer = await members(asked);
    const found = answer.members.find(({ id }) => id === node.nodeId);
    // Until a change has ended, it may need every voter.
    return answer.committed && !answer.joint && found?.role === role &&
      found.incarnation !== undefined;
  });
}

export async function put({ url }: RunningNode, key: string): Promise<number> {
  const init = { method: "PUT", body: '{"value":1}' };
  const response = await fetch(`${url}/kv/${key}`, init);
  await response.body?.cancel();
  return response.status;
}

export async function seen({ url }: RunningNode, key: string): Promise<boolean> {
  const response = await fetch(`${url}/kv/${key}?consistency=stale`);
  await response.body?.cancel();
  return response.ok;
}
