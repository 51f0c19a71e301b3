// The queues of the cluster to which a command is connected.

import type { Client } from "@raftkv/client";
import { isQueuePath, type QueueState, readQueueState } from "@raftkv/core/queues";
import type { QueueStore } from "@raftkv/denokv/queues";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { printableJson } from "../../terminal/printable.ts";

/**
 * Adapts a client to the `QueueStore` interface, which the functions for inspecting and changing
 * queues use.
 */
export function queueStoreOf(
  client: Client,
  reads: { readonly consistency?: "stale" } = {},
): QueueStore {
  const read = ({ succeeded }: { readonly succeeded: boolean }) => succeeded;
  return {
    folder: (fields) => client.folder({ ...fields, ...reads }),
    listPage: (range) => client.listPage({ ...range, ...reads }),
    valueAt: async (key) => (await client.get(key, reads))?.value,
    count: (range) => client.count({ ...range, ...reads }),
    async commitEach(txns) {
      const operations = txns.map((txn) => ({ json: { txn }, read }));
      return (await client.txn().then(...operations).commit()).results;
    },
  };
}

/** A queue of the cluster at the start of a command. */
export interface OpenQueue {
  readonly store: QueueStore;
  readonly state: QueueState;
  /** The date of the cluster, in milliseconds since 1970. */
  readonly dateMs: number;
}

/**
 * Reads the state of a queue.
 *
 * @throws {UsageError} if no queue can have the path
 * @throws {CommandFailure} if there is no such queue
 */
export async function openQueue(client: Client, path: string): Promise<OpenQueue> {
  if (!isQueuePath(path)) {
    const given = printableJson(path);
    throw new UsageError(`Cannot read QUEUE: Expected a name from raftkv queue list: ${given}`);
  }
  const [store, { timeMs: dateMs }] = [queueStoreOf(client), await client.describeNode()];
  const state = await readQueueState(store, path, { dateMs });
  if (state !== null) return { store, state, dateMs };
  throw new CommandFailure(`No such queue: ${path}; raftkv queue list shows the queues`, {
    code: "queue_not_found",
    exitCode: EXIT.notFound,
  });
}
