// The queues of the cluster to which a command is connected.

import type { Client } from "@raftkv/client";
import {
  isQueuePath,
  type QueueState,
  type QueueStore,
  readQueueState,
} from "@raftkv/denokv/queues";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { printableJson } from "../../terminal/printable.ts";

/**
 * Adapts a client to the `QueueStore` interface, which the functions for inspecting and changing
 * queues use.
 */
export function queueStoreOf(client: Client): QueueStore {
  const read = ({ succeeded }: { readonly succeeded: boolean }) => succeeded;
  return {
    folder: (fields) => client.folder(fields),
    listPage: (range) => client.listPage(range),
    count: (range) => client.count(range),
    async commitEach(txns) {
      const operations = txns.map((txn) => ({ json: { txn }, read }));
      return (await client.txn().then(...operations).commit()).results;
    },
  };
}

/**
 * Returns the state of a queue.
 *
 * @throws {UsageError} if no queue can have the path
 * @throws {CommandFailure} if there is no such queue
 */
export async function readQueueStateOrThrow(
  store: QueueStore,
  path: string,
): Promise<QueueState> {
  if (!isQueuePath(path)) {
    const given = printableJson(path);
    throw new UsageError(`Cannot read QUEUE: Expected a name from raftkv queue list: ${given}`);
  }
  const state = await readQueueState(store, path, { dateMs: Date.now() });
  if (state !== null) return state;
  throw new CommandFailure(`No such queue: ${path}; raftkv queue list shows the queues`, {
    code: "queue_not_found",
    exitCode: EXIT.notFound,
  });
}
