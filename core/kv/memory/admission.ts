// Decides whether a store has memory for a command. Only the leader checks this, before it proposes
// the command.

import type { Admission, MemoryLimit } from "../../replica/state_machine.ts";
import { decodeCallerAndCommand, isDuplicateOrExpired } from "../apply/execute.ts";
import { isEtcdTxn } from "../commands/command_codec.ts";
import { growthBytesOf } from "../commands/command_traits.ts";
import type { KvState } from "../state.ts";
import { isExchange } from "./exchange.ts";
import { copiedValueBytesOf, GROWTH_PER_PAYLOAD_BYTE } from "./growth.ts";
import { historyBytesMaxOf, liveBytesOf, liveHeadroomBytesOf } from "./quota.ts";
import { memoryUsageOf } from "./usage.ts";

/**
 * Admission skips decoding a command if the free memory would hold this many commands of its
 * length, even at their worst-case growth. An etcd transaction is always decoded, because it can
 * copy stored values of any size.
 */
const SKIP_DECODING_HEADROOM_FACTOR = 64;

/**
 * Decides whether the leader may propose a command under the memory quota. To admit it, returns an
 * upper bound of its growth in bytes. A command is admitted while any memory is left, so the last
 * one may exceed the limit. After that, only commands that add nothing, would not be executed, or are
 * an exchange are admitted. Others get `refuse` if live data fills the store, and `wait` if history
 * or pending commands take the rest.
 */
export function checkMemoryAdmission(
  state: KvState,
  payload: Uint8Array,
  { quotaBytes, pendingBytes, pendingPayloadBytes = pendingBytes }: MemoryLimit,
): Admission {
  const usage = memoryUsageOf(state);
  const freeBytes = liveHeadroomBytesOf(usage, quotaBytes);
  const unusedBytes = quotaBytes - liveBytesOf(usage, quotaBytes) - usage.history;
  const leftBytes = Math.min(freeBytes, unusedBytes) - pendingBytes;
  const roughBytes = payload.length * GROWTH_PER_PAYLOAD_BYTE;
  const hasAmpleRoom = roughBytes * SKIP_DECODING_HEADROOM_FACTOR < leftBytes;
  if (hasAmpleRoom && !isEtcdTxn(payload)) return roughBytes;
  const command = decodeCallerAndCommand(payload)?.command;
  if (command === undefined) return 0;
  const growthBytes = growthBytesOf(command) +
    (command.kind === "etcd_txn" ? copiedValueBytesOf(state, command, { pendingPayloadBytes }) : 0);
  if (growthBytes === 0 || leftBytes > 0) return growthBytes;
  if (isDuplicateOrExpired(state, command)) return 0;
  if (freeBytes > 0) return "wait";
  if (!isExchange(state, command)) return "refuse";
  // A pending command could use up what this one deletes. Exchanges also add history without end.
  const isHistoryLarge = usage.history > 2 * historyBytesMaxOf(usage, quotaBytes);
  return pendingBytes > 0 || isHistoryLarge ? "wait" : growthBytes;
}
