// `raftkv queue` with very many messages, and with those of an earlier release.

import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { failedPage, listQueues } from "@raftkv/denokv/queues/internal";
import { queueStoreOf } from "../../cli/commands/queue/store.ts";
import { historyOf, THIRD_RELEASE, withRelease } from "../compat/release.ts";
import { drain, failAll } from "../support/failed_messages.ts";
import { needs, slow } from "../support/needs.ts";
import { withNode } from "./in_process_node.ts";

const MESSAGES = 100_000;

slow.test("100,000 failed messages are shown with a few requests, and each is retried once", () =>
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
    const [state] = await listQueues(store, { readable: [""], dateMs: Date.now() });
    const { messages } = await failedPage(store, "default", { limit: 20 });
    assertEquals([state?.failed, messages.length], [MESSAGES, 20]);
    assertLess(receivedBytes, 20_000);
    const shown = JSON.parse((await command("queue show default --limit 2500 --json")).stdout);
    assertEquals(new Set(shown.failedMessages.map(({ id }: { id: string }) => id)).size, 2_500);

    const { stdout, stderr } = await command("queue retry default --all");
    assertEquals(stdout, `retried ${MESSAGES} messages\n`, stderr);
    const got = await drain(kv);
    assertEquals([got.length, new Set(got).size], [MESSAGES, MESSAGES]);
  }, { "quota-bytes": "256MiB" }));

/** Enqueues two messages and fails at them, or handles two and prints their types. */
const PROGRAM = `
import { openKv } from "@raftkv/denokv";
const kv = await openKv({ endpoints: [Deno.args[0]], timeoutMs: 60_000 });
const got = [];
const isFailing = Deno.args[1] === "fail";
if (isFailing) for (const value of ["text", 2n]) await kv.enqueue(value, { backoffSchedule: [0] });
const stop = new AbortController();
await kv.listenQueue((value) => {
  if (got.push(value) === (isFailing ? 4 : 2)) stop.abort();
  if (isFailing) throw new Error("Down");
}, { signal: stop.signal, onError() {} });
await kv.close();
console.log(got.map((value) => typeof value).sort().join());
`;

needs(historyOf(THIRD_RELEASE)).test(
  "messages that a listener of the last release has given up are shown, and reach one again",
  () =>
    withRelease(THIRD_RELEASE, ({ directory }) =>
      withNode(async ({ env, command }) => {
        await Deno.writeTextFile(`${directory}/listener.ts`, PROGRAM);
        const listener = async (mode: string) => {
          const args = ["run", "-A", "--quiet", "listener.ts", env.RAFTKV_ENDPOINTS!, mode];
          const options = { args, cwd: directory, stderr: "inherit" } as const;
          const { stdout } = await new Deno.Command(Deno.execPath(), options).output();
          return new TextDecoder().decode(stdout).trim();
        };
        await listener("fail");
        const { stdout } = await command("queue show default");
        assertEquals(stdout.match(/after 2 attempts\n {2}error: Error: Down\n/g)?.length, 2);
        assertEquals((await command("queue retry default --all")).stdout, "retried 2 messages\n");
        assertEquals(await listener("handle"), "bigint,string");
      })),
);
