// Waits until a member is a voter, and shows its progress.

import type { MembersAnswer, MembersBody } from "@raftkv/core/api";
import { type Kv, KvError } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { connectFor, timeoutMsOf } from "../../connect/connection.ts";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure } from "../../failures.ts";

/**
 * Resolves to the members when `id` is a voter.
 *
 * @param options `request`: the change that promotes it; null if the cluster promotes it by itself.
 * @throws {CommandFailure} if it is no longer a member, or `--timeout` is over
 */
export async function waitForPromotion(
  invocation: Invocation,
  { id, request, isReplacement = false }: {
    readonly id: string;
    readonly request: MembersBody | null;
    readonly isReplacement?: boolean;
  },
): Promise<MembersAnswer> {
  const { flags, context: { stderr } } = invocation;
  const limitMs = flags.get("timeout") === undefined ? Infinity : timeoutMsOf(invocation);
  const startMs = performance.now();
  // The given endpoint may be the member that is replaced, which exits.
  await using client = connectFor(invocation, { isLong: isReplacement });
  let shown = "";
  const show = async (line: string) => {
    if (stderr.isTerminal && line !== shown) await stderr.write(`\r\x1b[K${line}`);
    shown = line;
  };
  for (;;) {
    const response = request === null ? await client.members() : await promoted(client, request);
    const role = response.members.find((member) => member.id === id)?.role;
    // A joint configuration still needs a majority of the old voters.
    if (role === "voter" && !response.joint) {
      await show("");
      return response;
    }
    if (role === undefined) {
      throw new CommandFailure(`${id} is no longer a member`, {
        code: "member_not_found",
        exitCode: EXIT.notFound,
      });
    }
    const progress = await progressOf(client, id);
    await show(`${id}: ${progress}`);
    if (performance.now() - startMs >= limitMs) {
      await show("");
      throw new CommandFailure(`${id} is not a voter yet: ${progress}; it stays a learner`, {
        code: "not_caught_up",
      });
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

async function promoted(client: Kv, request: MembersBody): Promise<MembersAnswer> {
  try {
    return await client.changeMembers(request);
  } catch (error) {
    const isEarly = error instanceof KvError &&
      (error.code === "not_caught_up" || error.code === "timeout");
    if (!isEarly || error.outcome === "unknown") throw error;
    return await client.members();
  }
}

async function progressOf(client: Kv, id: string): Promise<string> {
  const { nodes } = await client.status();
  const own = nodes.find((node) => node.id === id);
  if (own?.reachable !== true) return "waiting for the node to start";
  const target = Math.max(...nodes.map(({ commitIndex = 0 }) => commitIndex));
  const { appliedIndex = 0 } = own;
  const percent = target === 0 ? 100 : Math.floor(100 * appliedIndex / target);
  return `catching up, ${percent}% of ${target.toLocaleString("en-US")} entries`;
}

const PAUSE_MS = 300;
