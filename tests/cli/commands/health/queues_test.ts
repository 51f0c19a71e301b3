// What `raftkv health` and the metrics say about queues and schedules.

import { assertEquals, assertFalse, assertMatch, assertNotMatch } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { failAll } from "../../../support/client/failed_messages.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { heavy } from "../../../support/heavy.ts";
import { raftkv } from "../../fake_surroundings.ts";

const HOUR_MS = 3_600_000;

Deno.test(
  "health and the metrics show failures, pauses and overdue schedules, within their limits",
  heavy,
  async (test) => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.closed, data: ":memory:" });
    const client = site.connect({ url }, { token: site.root });
    await using kv = await openKv({
      endpoints: [url],
      token: site.root,
      database: "app",
      timeoutMs: 60_000,
    });
    const run = (line: string, token = site.root) =>
      raftkv([...line.split(" "), "--timeout", "60s"], {
        env: { RAFTKV_ENDPOINTS: url, RAFTKV_TOKEN: token },
      });
    const warnings = async (token?: string) =>
      (await run("health", token)).stdout.match(/(?<=^warning: )The (?:queue|schedule) .*/gm) ?? [];
    const metrics = async () => {
      const response = await fetch(`${url}/metrics`, {
        headers: { authorization: `Bearer ${site.root}` },
      });
      return (await response.text()).match(/^raftkv_(?:queue|schedule)_.*/gm)!;
    };
    const throughMs = Date.now() - 4 * HOUR_MS;
    await kv.set(["raftkv:queue", "named", "cron:report", "schedule"], {
      schedule: "0 * * * * UTC",
      throughMs,
      nextMs: throughMs + HOUR_MS,
    });
    await failAll(kv, ["a", "b"], { queue: "hooks" });
    await kv.set(["raftkv:queue", "ready", new Date(throughMs).toISOString(), "0"], { value: 1 });
    await kv.atomic().enqueue(1, { messageId: "a" }).enqueue(2, { messageId: "b", delay: HOUR_MS })
      .commit();
    await kv.pauseQueue();

    await test.step("health warns of each, but only of queues that the token may read", async () => {
      assertEquals(await warnings(), [
        "The queue app is paused.",
        "The schedule app/cron:report is overdue by 3 h: no program runs it.",
        "The queue app/hooks has 2 failed messages.",
      ]);
      await client.auth.putRole("hooks", { read: ["deno/app/'raftkv:queue'/'named'/'hooks'/"] });
      const { token } = await client.auth.createToken("hooks", { roles: ["hooks"] });
      assertEquals(await warnings(token), ["The queue app/hooks has 2 failed messages."]);
      assertFalse((await run("health --json", token)).stdout.includes("cron:report"));
    });

    await test.step("the metrics have the counts and the ages", async () => {
      const lines = (await metrics()).filter((line) => !line.endsWith(" 0"));
      assertEquals(lines.map((line) => line.replace(/ (1[04])\d{3}(\.\d+)?$/, " $1k")), [
        'raftkv_queue_messages{queue="app",state="ready"} 2',
        'raftkv_queue_messages{queue="app",state="delayed"} 1',
        'raftkv_queue_messages{queue="app/hooks",state="failed"} 2',
        'raftkv_queue_oldest_ready_age_seconds{queue="app"} 14k',
        'raftkv_queue_paused{queue="app"} 1',
        'raftkv_schedule_overdue_seconds{queue="app/cron:report"} 10k',
      ]);
    });

    await test.step("retiring the schedule ends its finding", async () => {
      await run("queue retire app/cron:report --yes");
      assertEquals((await warnings()).length, 2);
    });

    await test.step("200 queues are covered, and one more is reported", async () => {
      const write = kv.atomic();
      for (let at = 0; at < 198; at++) write.enqueue(1, { queue: `q${at}` });
      await write.commit();
      const summary = async () => {
        const lines = await metrics();
        return [lines.length, lines.at(-1)];
      };
      assertEquals(await summary(), [1_201, "raftkv_queue_metrics_incomplete 0"]);
      await kv.enqueue(1, { queue: "z" });
      assertEquals(await summary(), [1_201, "raftkv_queue_metrics_incomplete 1"]);
      const { stdout, stderr } = await run("health");
      assertMatch(stderr, /only the first 200 queues/);
      assertNotMatch(stdout, /first 200/);
    });
  },
);
