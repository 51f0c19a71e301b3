// `--since` leaves out what came before.

import { assertEquals } from "@std/assert";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { withNode } from "../in_process_node.ts";

Deno.test("--since limits history and audit log to entries from a revision or time onwards", async () => {
  using data = new TemporaryDirectory();
  await withNode(async ({ command, kv }) => {
    await command("audit enable");
    const put = async () => (await kv.put("k", "v")).revision;
    const [, second, third] = [await put(), await put(), await put()];
    const revisionsIn = async (line: string) => {
      const { stdout, stderr } = await command(line);
      assertEquals(stderr, "");
      return Array.from(stdout.matchAll(/"revision":(\d+)/g), ([, digits]) => Number(digits));
    };
    assertEquals(await revisionsIn(`history k --json --since ${second}`), [third, second]);
    assertEquals(await revisionsIn("history k --json --since now"), []);
    await until("the last line", async () => (await revisionsIn("audit log")).includes(third));
    assertEquals(await revisionsIn(`audit log --since ${second}`), [second, third]);
    assertEquals(
      (await command("audit log --since 1h")).stdout,
      (await command("audit log")).stdout,
    );
    assertEquals(await revisionsIn("audit log --since 2999-01-01"), []);
  }, { data: data.path });
});
