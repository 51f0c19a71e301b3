// `raftkv queue` with very many messages.

import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { listQueues } from "@raftkv/core/queues";
import { readFailedMessagePage } from "@raftkv/denokv/queues";
import { queueStoreOf } from "../../cli/commands/queue/store.ts";
import { withNode } from "../cli/in_process_node.ts";
import { drain, failAll, listen } from "../support/client/failed_messages.ts";

const MESSAGES = 100_000;

Deno.test("100,000 failed queue messages are paged without loading them all, and queue retry --all redelivers each once", () =>
  withNode(async ({ env, command }) => {
    const options = { endpoints: [env.RAFTKV_ENDPOINTS!], timeoutMs: 60_000 };
    await using kv = await openKv(options);
    for (let first = 0; first < MESSAGES; first += 10_000) {
      await failAll(kv, Array.from({ length: 10_000 }, (_, at) => first + at));
    }
    let receivedBytes = 0;
    await using client = connect({
      ...options,
      webSocket: false,
      discover: false,
      async fetch(url, init) {
        const response = await fetch(url, init);
        receivedBytes += (await response.clone().bytes()).length;
        return response;
      },
    });
    const store = queueStoreOf(client);
    const { queues: [state] } = await listQueues(store, { readable: [""], dateMs: Date.now() });
    const { messages } = await readFailedMessagePage(store, "default", { limit: 20 });
    assertEquals([state?.failed, messages.length], [MESSAGES, 20]);
    assertLess(receivedBytes, 20_000);
    const shown = JSON.parse((await command("queue show default --limit 2500 --json")).stdout);
    assertEquals(new Set(shown.failedMessages.map(({ id }: { id: string }) => id)).size, 2_500);

    const { stdout, stderr } = await command("queue retry default --all");
    assertEquals(stdout, `retried ${MESSAGES} messages\n`, stderr);
    assertEquals((await kv.queueStats()).ready, MESSAGES);
    const got: unknown[] = [];
    const all = Promise.withResolvers<void>();
    {
      await using _ = listen(kv, (value) => void (got.push(value) === MESSAGES && all.resolve()));
      await all.promise;
    }
    got.push(...await drain(kv));
    assertEquals([got.length, new Set(got).size], [MESSAGES, MESSAGES]);
  }, { "quota-bytes": "256MiB" }));
