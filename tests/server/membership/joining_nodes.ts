// Real nodes that join each other, over real files and sockets in one process, and requests to them.

import type { FailureBody, MemberJson, MembersAnswer, MembersBody } from "@raftkv/core/api";
import { loadNodeConfig, type NodeEvent, type RunningNode, startNode } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";

/** Settings of a node beside those that all nodes here share. */
interface Given {
  readonly flags?: Readonly<Record<string, string>>;
  readonly secret?: string;
  readonly signal?: AbortSignal;
}

/** Keeps the leader on a busy machine. A single node leads at once, without a timeout. */
const STEADY = { "election-timeout-ms-min": "15000", "election-timeout-ms-max": "20000" };
/** Lets a node without a leader campaign soon, or ask whether it was removed. */
export const HASTY = { "election-timeout-ms-min": "500", "election-timeout-ms-max": "1000" };

/** Nodes of a test, and their directories: gone when it is over. */
export class Nodes implements AsyncDisposable {
  readonly events: NodeEvent[] = [];
  readonly #root = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly #running = new Set<RunningNode>();
  readonly #ports = new Ports();
  #starts = 0;
  /** The URL of a port that the test reserves and nothing listens on. */
  readonly deadUrl = `http://127.0.0.1:${this.#ports.numbers[0]}`;

  directory(name: string): string {
    return `${this.#root}/${name}`;
  }

  async start(name: string, { flags = {}, secret, signal }: Given = {}): Promise<RunningNode> {
    const config = loadNodeConfig({
      flags: {
        // No port 0: another process could take it while the node restarts.
        listen: `127.0.0.1:${this.#ports.numbers[++this.#starts]}`,
        data: this.directory(name),
        "heartbeat-ms": "20",
        ...STEADY,
        ...flags,
      },
      env: secret === undefined ? {} : { RAFTKV_SECRET: secret },
      file: null,
    });
    const onEvent = (event: NodeEvent) => void this.events.push(event);
    const node = await startNode(config, { onEvent, ...signal === undefined ? {} : { signal } });
    this.#running.add(node);
    return node;
  }

  async join(name: string, to: RunningNode, flags: Given["flags"] = {}): Promise<RunningNode> {
    return await this.start(name, { flags: { join: to.url, ...flags } });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running].map((node) => node.close()));
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#root, { recursive: true });
  }
}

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
