// `raftkv queue` with the listeners of an earlier release.

import { assertEquals } from "@std/assert";
import { withNode } from "../cli/in_process_node.ts";
import { needs } from "../support/needs.ts";
import { runOrThrow } from "../../tools/run.ts";
import { historyOf, THIRD_RELEASE, withRelease } from "./release.ts";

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

Deno.test(
  "[system] raftkv queue shows and retries messages that an earlier release's listener failed",
  needs(historyOf(THIRD_RELEASE)),
  () =>
    withRelease(THIRD_RELEASE, ({ directory }) =>
      withNode(async ({ env, command }) => {
        await Deno.writeTextFile(`${directory}/listener.ts`, PROGRAM);
        const listener = async (mode: string) => {
          const args = ["run", "-A", "--quiet", "listener.ts", env.RAFTKV_ENDPOINTS!, mode];
          return (await runOrThrow(Deno.execPath(), args, { cwd: directory })).trim();
        };
        await listener("fail");
        const { stdout } = await command("queue show default");
        assertEquals(stdout.match(/after 2 attempts\n {2}error: Error: Down\n/g)?.length, 2);
        assertEquals((await command("queue retry default --all")).stdout, "retried 2 messages\n");
        assertEquals(await listener("handle"), "bigint,string");
      })),
);
