// Sends a membership change, and finds out whether it took effect if the response does not say.

import type { MembersAnswer, MembersBody } from "@raftkv/core/api";
import { isOtherStore } from "@raftkv/core/identity";
import { KvError } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import {
  endpointsOf,
  mayFollow,
  openCommandClient,
  timeoutMsOf,
} from "../../connect/connection.ts";
import { parseCountFlag } from "../../parse/units.ts";

/** A membership change to request, and how to recognize that it has taken effect. */
interface MemberChange {
  readonly request: MembersBody;
  /**
   * Whether `members` shows the requested change. `before` is the member list from before the
   * request.
   */
  readonly isMade: (members: MembersAnswer, before: MembersAnswer) => boolean;
  /** Whether a node that joins or moves may request the same change by itself. */
  readonly mayBeMadeByNode: boolean;
}

/**
 * The member list after a change. `isNew` is false if the change had already been made before this
 * request.
 */
interface MemberChangeResult {
  readonly response: MembersAnswer;
  readonly isNew: boolean;
  /** The URLs for further requests. They include those of the members if the asked node may be gone. */
  readonly endpoints: readonly string[];
}

/** The error codes that may mean that the change had already been made. */
const ALREADY_MADE_ERROR_CODES: ReadonlySet<string> = new Set([
  "already_member",
  "member_not_found",
  "nothing_to_change",
]);

const MEMBERS_POLL_MS = 100;

/**
 * Requests a membership change. If the outcome is unknown and the change was not in effect before,
 * it reads the member list, and succeeds if that shows the change. It also does so after an unknown
 * outcome or a refusal if a joining or moving node may have made the change first, unless
 * `--expected-index` is given.
 */
export async function changeMembers(
  invocation: Invocation<never, "expected-index">,
  { request, isMade, mayBeMadeByNode }: MemberChange,
): Promise<MemberChangeResult> {
  const { flags, output } = invocation;
  const body = withExpectedIndex(invocation, request);
  const given = endpointsOf(invocation);
  await using client = openCommandClient(invocation);
  // Learn the members first: the node that gets the request may stop or leave, and the others must
  // then report the result.
  const before = await client.members({ consistency: "stale" });
  try {
    const response = await output.track(client.changeMembers(body));
    return { response, isNew: true, endpoints: given };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    const isNew = error.outcome === "unknown" && !isMade(before, before);
    const mayBeMade = mayBeMadeByNode && flags.get("expected-index") === undefined &&
      (ALREADY_MADE_ERROR_CODES.has(error.code) || error.outcome === "unknown");
    if (!isNew && !mayBeMade) throw error;
    const others = error.outcome === "unknown" ? before.members.map(({ url }) => url) : [];
    const endpoints = [...given, ...others.filter((url) => mayFollow(invocation, url))];
    const response = await waitForStableMembers(invocation, endpoints);
    if (response === null || isOtherStore(before, response) || !isMade(response, before)) {
      throw error;
    }
    return { response, isNew, endpoints };
  }
}

/** Adds the value of `--expected-index`, if given, to the body of a request. */
export function withExpectedIndex(
  invocation: Invocation<never, "expected-index">,
  body: MembersBody,
): MembersBody {
  const expectedIndex = parseCountFlag(invocation.flags, "expected-index");
  return { ...body, ...expectedIndex === undefined ? {} : { expectedIndex } };
}

/** Returns the members once no change is in progress; null if no node tells in time. */
async function waitForStableMembers(
  invocation: Invocation,
  endpoints: readonly string[],
): Promise<MembersAnswer | null> {
  const options = { endpoints, isInOrder: true, onAllRefused: () => {} };
  await using client = openCommandClient(invocation, options);
  const endMs = performance.now() + timeoutMsOf(invocation);
  try {
    while (performance.now() < endMs) {
      const response = await client.members();
      if (response.committed && !response.joint) return response;
      await new Promise((resolve) => setTimeout(resolve, MEMBERS_POLL_MS));
    }
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
  }
  return null;
}
