// Claims waiting messages for a consumer: moves them under a new lease, and starts their handlers.

import { KvError } from "@raftkv/client";
import { toHex } from "@raftkv/core/bytes";
import { STATUS } from "@raftkv/core/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import type { DeliveryRunner } from "./deliveries.ts";
import type { WaitingMessage } from "./delivery.ts";
import type { Claim } from "./held_claim.ts";
import {
  copyMutation,
  encodeLeaseTerms,
  keyExistsCheck,
  reencodeMessage,
  remove,
  setMutation,
  unchangedCheck,
} from "./layout.ts";
import type { Queue } from "./queue.ts";
import { withoutKeys } from "./results.ts";

interface ClaimContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly leaseMs: number;
  readonly deliveries: DeliveryRunner;
  readonly onError: (error: unknown) => void;
}

/**
 * Claims messages, which all have an id or all have none. Returns false if another consumer has taken
 * one of them first, or the queue is paused.
 */
export async function claimMessages(
  context: ClaimContext,
  waiting: readonly WaitingMessage[],
): Promise<boolean> {
  try {
    return await writeClaim(context, waiting);
  } catch (error) {
    const isDenied = error instanceof KvError && error.code === "permission_denied";
    if (!isDenied || waiting.every(({ message }) => !message.keysIfUndelivered)) throw error;
    // A message with a key that this listener may not write would otherwise stop it for good.
    if (waiting.length > 1) return await claimMessages(context, waiting.slice(0, 1));
    const message = withoutKeys(waiting[0]!.message);
    const { data: value, encoding } = await reencodeMessage(waiting[0]!.entry, message);
    const entry = { ...waiting[0]!.entry, value, encoding };
    const isClaimed = await writeClaim(context, [{ entry, message }]);
    if (isClaimed) context.onError(error);
    return isClaimed;
  }
}

async function writeClaim(
  context: ClaimContext,
  waiting: readonly WaitingMessage[],
): Promise<boolean> {
  const { connection, queue, leaseMs, deliveries } = context;
  const first = waiting[0]!.entry;
  // Only one claim can take this version of the first message, so a name after it is unique. An id may
  // be too long for that, and chance takes its place.
  const name = queue.hasId(first)
    ? `${toHex(first.versionstamp)}-${Math.floor(connection.random() * 2 ** 48).toString(36)}`
    : [...queue.partsOf(first).slice(2), toHex(first.versionstamp)].join("-");
  const value = await encodeLeaseTerms({ leaseMs, usesAttempt: true });
  const lease = { key: queue.keyOf(queue.hasId(first) ? "leases+ids" : "leases", name), value };
  const mutations = [setMutation(lease.key, lease.value)];
  const messages = waiting.map(({ entry, message }, at) => {
    const named = queue.idOf(entry);
    const key = named === undefined
      ? queue.keyOf("running", name, `${at}`.padStart(2, "0"))
      : queue.keyOf("running+ids", name, named.time, named.id);
    mutations.push(remove(entry.key), copyMutation(entry, key));
    if (named !== undefined) mutations.push(queue.idRecord(named.id, { run: "current" }));
    return { entry, message, key };
  });
  const checks = waiting.map(({ entry }) => unchangedCheck(entry.key, entry));
  checks.push(unchangedCheck(queue.keyOf("paused")));
  const sentMs = connection.timers.nowMs();
  let isClaimed = false;
  try {
    const { status, versionstamp = "" } = await connection.write({ checks, mutations });
    isClaimed = status === STATUS.success;
    if (isClaimed) await begin(context, { lease, versionstamp, sentMs, messages });
    return isClaimed;
  } catch (error) {
    // If the claim was written after all, nobody renews its lease, and a reaper ends it.
    const isInDoubt = error instanceof KvError && error.outcome === "unknown";
    if (isClaimed || isInDoubt) deliveries.abandonClaim(lease);
    throw error;
  }
}

/**
 * Passes the messages of a new claim to the handler. If the claim's write took more than half of
 * the lease, it renews the lease first, and drops the claim if that is gone.
 */
async function begin(
  { connection, leaseMs, deliveries }: ClaimContext,
  claim: Claim,
): Promise<void> {
  const sentMs = connection.timers.nowMs();
  if (sentMs - claim.sentMs <= leaseMs / 2) return deliveries.begin(claim);
  const { key, value } = claim.lease;
  // A reaper moves the messages before it ends the lease.
  const running = claim.messages.map(({ key }) => unchangedCheck(key, claim));
  const { status } = await connection.write({
    checks: [keyExistsCheck(key), ...running],
    mutations: [setMutation(key, value)],
  });
  if (status === STATUS.success) deliveries.begin({ ...claim, sentMs });
}
