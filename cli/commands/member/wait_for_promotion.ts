// Waits until a member is a voter, and shows its progress.

import type { MembersAnswer, MembersBody } from "@raftkv/core/api";
import { memberNamed } from "@raftkv/core/raft";
import { type Kv, KvError } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { endpointsOf, openCommandClient, timeoutMsOf } from "../../connect/connection.ts";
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
  { id, request, endpoints = endpointsOf(invocation) }: {
    readonly id: string;
    readonly request: MembersBody | null;
    readonly endpoints?: readonly string[];
  },
): Promise<MembersAnswer> {
  const { flags, context: { stderr } } = invocation;
  const limitMs = flags.get("timeout") === undefined ? Infinity : timeoutMsOf(invocation);
  const startMs = performance.now();
  // The given endpoint may stop meanwhile, as a member that is replaced does.
  await using client = openCommandClient(invocation, { isLong: true, endpoints });
  // The client learns the members from its first response, which must not be that of the change.
  if (request !== null) await client.members({ consistency: "stale" });
  let shown = "";
  const show = async (line: string) => {
    if (stderr.isTerminal && line !== shown) await stderr.write(`\r\x1b[K${line}`);
    shown = line;
  };
  for (let isRepeated = false;; isRepeated = true) {
    const { response, refusal } = request === null
      ? { response: await client.members(), refusal: undefined }
      : await requestPromotion(client, { id, request, isRepeated });
    const member = memberNamed(id, response.members);
    // A joint configuration still needs a majority of the old voters.
    if (member?.role === "voter" && !response.joint) {
      await show("");
      return response;
    }
    if (member === undefined) {
      throw new CommandFailure(`${id} is no longer a member`, {
        code: "member_not_found",
        exitCode: EXIT.notFound,
      });
    }
    const progress = member.waitsFor === "quota"
      ? "waiting for a quota that fits the store"
      : await describeCatchUpProgress(client, member.id);
    await show(`${id}: ${progress}`);
    if (performance.now() - startMs >= limitMs) {
      await show("");
      const cause = refusal === undefined ? "" : ` (${refusal})`;
      const message = `${id} is not a voter yet: ${progress}${cause}; it stays a learner`;
      throw new CommandFailure(message, { code: "not_caught_up" });
    }
    await new Promise((resolve) => setTimeout(resolve, PROMOTION_POLL_MS));
  }
}

/**
 * Requests the promotion once, and returns the member list. A temporary failure, such as
 * `not_caught_up`, is returned in `refusal`. Any other is thrown, unless this is a repeated request
 * and the member has become a voter.
 */
async function requestPromotion(
  client: Kv,
  { id, request, isRepeated }: {
    readonly id: string;
    readonly request: MembersBody;
    readonly isRepeated: boolean;
  },
): Promise<{ readonly response: MembersAnswer; readonly refusal?: string }> {
  try {
    return { response: await client.changeMembers(request) };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    const isPending = error.code === "not_caught_up" || error.code === "timeout" ||
      error.outcome === "unknown";
    if (!isPending && !isRepeated) throw error;
    const response = await client.members().catch((failure) => {
      throw error.outcome === "unknown" ? error : failure;
    });
    // An earlier request, or the leader itself, may have promoted it.
    if (!isPending && memberNamed(id, response.members)?.role !== "voter") throw error;
    return { response, refusal: error.message };
  }
}

async function describeCatchUpProgress(client: Kv, id: string): Promise<string> {
  const { nodes } = await client.status();
  const own = nodes.find((node) => node.id === id);
  if (own?.reachable !== true) return "waiting for the node to start";
  const target = Math.max(...nodes.map(({ commitIndex = 0 }) => commitIndex));
  const { appliedIndex = 0 } = own;
  const percent = target === 0 ? 100 : Math.floor(100 * appliedIndex / target);
  return `catching up, ${percent}% of ${target.toLocaleString("en-US")} entries`;
}

const PROMOTION_POLL_MS = 300;
