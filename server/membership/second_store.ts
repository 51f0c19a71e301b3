// The requests, timers and files of a `SecondStoreGuard`.

import { areTwoClusters } from "@raftkv/core/identity/internal";
import type { Member, RaftTiming } from "@raftkv/core/raft";
import {
  type Fence,
  type RosterAnswer,
  SecondStoreGuard,
  type SecondStoreGuardOptions,
} from "@raftkv/core/replica";
import { type NodeIdentity, readFence, writeFence } from "@raftkv/storage";
import { MESH_LIMITS } from "@raftkv/transport";
import { askMembers, type MembersClientOptions, rosterIn } from "./members_client.ts";
import { explainFence, NotAMemberError } from "./not_a_member_error.ts";
import { sleep } from "../host/clock.ts";
import type { Disk } from "../host/host.ts";

/** Dependencies of the guard of a node. */
export interface SecondStoreOptions
  extends MembersClientOptions, Omit<SecondStoreGuardOptions, "onFenced"> {
  readonly config: { readonly dataDirectory: string | null; readonly timing: RaftTiming };
  /** The URL under which others reach the node. */
  readonly url: string;
  /** Must refuse requests at once, and end the node when `record` has settled. */
  readonly onFenced: (error: NotAMemberError, record: () => Promise<void>) => void;
}

/** Returns the guard of a node, and asks the members on its behalf while the node is empty. */
export function startSecondStoreGuard(options: SecondStoreOptions): SecondStoreGuard {
  const { host: { clock }, config: { timing }, signal } = options;
  const guard = new SecondStoreGuard({ ...options, onFenced: (fence) => onFenced(fence, options) });
  const ask = async (member: Member) => {
    while (guard.membersToAsk.length > 0) {
      guard.onAnswer(member.id, await rosterAt(member, options));
      await sleep(clock, timing.electionTimeoutMsMin / 2, signal);
    }
  };
  if (guard.membersToAsk.length === 0) return guard;
  // They reject when the node stops.
  void Promise.allSettled([
    ...guard.membersToAsk.map(ask),
    sleep(clock, timing.electionTimeoutMsMin, signal).then(() => guard.onWaitOver()),
  ]);
  return guard;
}

/**
 * Refuses a directory that was fenced in an earlier run, whether or not the witness still answers.
 *
 * @throws {NotAMemberError} if it was
 */
export async function checkNotFenced(
  directory: string,
  owner: NodeIdentity,
  { vfs }: Disk,
): Promise<void> {
  const reason = await readFence(directory, owner.clusterId, { vfs });
  if (reason !== null) throw new NotAMemberError(owner.nodeId, reason);
}

/** Asks in a way that every release answers, also without a leader. */
async function rosterAt(
  { id, url }: Member,
  options: SecondStoreOptions,
): Promise<RosterAnswer | null> {
  const result = await askMembers(url, { ...options, timeoutMs: REQUEST_MS, isStale: true });
  if (result.kind !== "keeps_data" || !areTwoClusters(result, options)) {
    return rosterIn(result);
  }
  // The member has not read its log, and knows only that it has entries.
  return { clusterId: result.clusterId, nodeId: id, index: 1, members: [] };
}

function onFenced(fence: Fence, options: SecondStoreOptions): void {
  const { host: { clock, disk: { vfs } }, clusterId, config: { dataDirectory }, replica, url } =
    options;
  const reason = explainFence(fence, { id: replica.id, url });
  options.onFenced(new NotAMemberError(replica.id, reason), async () => {
    if (dataDirectory !== null) await writeFence(dataDirectory, { clusterId, reason }, { vfs });
    await sleep(clock, LINGER_MS);
  });
}

const REQUEST_MS = 4_000;

/** Long enough for another handshake, after which the witness's log names the way out, too. */
const LINGER_MS = 2 * MESH_LIMITS.delayMsMax;
