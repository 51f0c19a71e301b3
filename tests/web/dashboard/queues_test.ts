// Queues in the dashboard, with real listeners.

import { assertEquals, assertFalse } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { drain, failAll, listen } from "../../support/client/failed_messages.ts";
import { needs } from "../../support/needs.ts";
import { CLOSED, isInWindow } from "./scene.ts";

const HOUR_MS = 3_600_000;

Deno.test(
  "[system] an operator can find, retry and discard failed queue messages in the dashboard",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const node = await site.start(site.closed);
    const options = { endpoints: [node.url], token: site.root, timeoutMs: 60_000 };
    await using mail = await openKv({ ...options, database: "mail" });
    await using images = await openKv({ ...options, database: "images" });
    await using page = await BrowserPage.open(`${node.url}/#queues`);
    const signIn = async (token: string) => {
      await page.fill("Token", token);
      await page.click("Sign in");
    };
    const newestId = async () => (await page.shows(".messages li", /attempt · (\S+)/))[1];

    await test.step("with no queues, the page explains how to create one", async () => {
      await signIn(site.root);
      await page.shows("main", /There are no queues\. .*enqueue/);
    });

    await test.step("the cluster page links to a stuck queue", async () => {
      const time = new Date(Date.now() - 3 * HOUR_MS).toISOString();
      await images.set(["raftkv:queue", "ready", time, "0", "0"], { value: { file: "a.png" } });
      await images.enqueue("later", { delay: HOUR_MS });
      await page.click("Cluster");
      await page.shows("#queue-notice", /^Queue images: A message has waited for 3 h\./);
      await page.click("Show the messages");
      await page.shows("#queue-list", /images\s+1\s+3 h\s+0\s+1\s+0$/);
      await page.shows("#oldest", /No listener is taking messages[^]*\{ file: "a\.png" \}/);
    });

    await test.step("failed messages are paginated and show their errors with HTML escaped", async () => {
      await failAll(mail, Array.from({ length: 24 }, (_, at) => at));
      await failAll(mail, [{ to: "<img src=x>", n: 1n }], { error: "<img src=x>\u202e" });
      await page.click("Cluster");
      await page.shows(
        "#queue-notice",
        /^2 queues: 25 messages failed, the first \d+ \w+ ago\. A message/,
      );
      await page.click("Queues");
      await page.shows(
        ".messages",
        /^"Error: <img src=x>\\u202e"\s+\{ to: "<img src=x>", n: 1n \}/,
      );
      assertFalse(await page.evaluate(`!!document.querySelector("main img")`));
      for (const screen of [{ width: 390, colorScheme: "dark" }, { width: 1360 }] as const) {
        await page.emulate(screen);
        await assertAccessible(page);
      }
      await page.click("Older");
      await page.waitFor(`document.querySelectorAll(".messages li").length === 5`);
      await page.click("Newest");
      await page.waitFor(`document.querySelectorAll(".messages li").length === 20`);
    });

    await test.step("a double click retries one message, and the result is in the window", async () => {
      await page.emulate({ width: 390, height: 640 });
      await page.click(`Retry ${await newestId()}`);
      await page.evaluate(`document.querySelector("dialog .primary").dispatchEvent(
        new MouseEvent("click", { bubbles: true, cancelable: true, detail: 2 }))`);
      assertFalse(/Waiting/.test(await page.textOf("dialog")));
      await page.click("Retry");
      await page.shows("#failed", /Retried 1 message\./);
      await page.waitFor(isInWindow("#failed .notice"));
      await page.click("images");
      await page.waitFor(isInWindow("#controls h2"));
      await page.evaluate(`location.hash = "#queues?queue=none"`);
      await page.shows("main", /There is no queue none/);
      await page.click("mail");
      await page.emulate({ width: 1360 });
      assertEquals(await drain(mail), [{ to: "<img src=x>", n: 1n }]);
      await page.shows(".messages", /^Error: No route to host/);
    });

    await test.step("discarding a message asks for confirmation", async () => {
      const id = await newestId();
      for (const name of [`Discard ${id}`, "Cancel"]) await page.click(name);
      await page.waitFor(CLOSED);
      assertEquals((await mail.queueStats()).failed, 24);
      for (const name of [`Discard ${id}`, "Discard"]) await page.click(name);
      await page.shows("#failed", /Discarded 1 message\./);
      await page.shows("#queue-list", /23$/);
    });

    await test.step("Retry all skips messages that fail after the confirmation dialog opened", async () => {
      await page.click("Retry all");
      await page.shows("dialog", /^Retry 23 failed messages of mail\?/);
      await assertAccessible(page);
      await failAll(mail, ["unseen"]);
      await page.click("Retry");
      await page.shows("#failed", /Retried 23 messages\./);
      assertEquals([(await drain(mail)).length, (await mail.queueStats()).failed], [23, 1]);
    });

    await test.step("a named queue has its own row and messages", async () => {
      await failAll(images, ["hook"], { queue: "hooks" });
      await page.shows("#queue-list", /images\/hooks/);
      await page.click("images/hooks");
      await page.shows("#failed", /^Failed messages of images\/hooks[^]*"hook"/);
      for (const name of [`Retry ${await newestId()}`, "Retry"]) await page.click(name);
      await page.shows("#failed", /Retried 1 message\./);
      assertEquals(await drain(images, "hooks"), ["hook"]);
      await page.click("mail");
    });

    await test.step("a delayed message shows its last error, and can be run or discarded", async () => {
      await mail.enqueue("retried", { backoffSchedule: [HOUR_MS] });
      {
        await using _ = listen(mail, () => Promise.reject(new Error("Greylisted")));
        await page.shows("#delayed", /Error: Greylisted\s+"retried"\s+Due .* · 1 attempt/);
      }
      await mail.enqueue("daily", { messageId: "digest", delay: HOUR_MS, repeatMs: 24 * HOUR_MS });
      await page.shows("#delayed", /"daily"\s+Due .* · every 24 h · id:digest/);
      for (const name of ["Discard id:digest", "Discard"]) await page.click(name);
      await page.shows("#delayed", /Discarded 1 message\./);
      await page.shows("#queue-list", /mail\s+0\s+–\s+0\s+1\s+1$/);
      for (const name of ["Run all", "Run"]) await page.click(name);
      await page.shows("#delayed", /Released 1 message\./);
      assertEquals(await drain(mail), ["retried"]);
    });

    await test.step("a schedule shows its state, and can be paused, resumed and run", async () => {
      const stop = new AbortController();
      const running = images.cron("leap", "0 0 29 2 *", () => stop.abort(), {
        signal: stop.signal,
      });
      await page.shows("#queue-list", /images\/cron:leap/);
      await page.click("images/cron:leap");
      await page.shows("#controls", /0 0 29 2 \* in UTC\s+Last run\s+None\s+Next time\s+2[89] Feb/);
      await page.click("Pause");
      await page.shows("#queue-list", /cron:leap\s+paused/);
      await page.click("Run now");
      await page.shows("#controls", /Asked for a run/);
      await assertAccessible(page);
      assertFalse(stop.signal.aborted);
      await page.click("Resume");
      await running;
      await page.shows("#controls", /Not paused[^]*Last run\s+.*, succeeded/);
      await page.click("mail");
    });

    await test.step("a token that can only read one queue sees only that queue, and no action buttons", async () => {
      const { auth } = site.connect(node, { token: site.root });
      await auth.putRole("mail", { read: ["deno/mail/'raftkv:queue'/"] });
      await page.click("Sign out");
      await signIn((await auth.createToken("viewer", { roles: ["mail"] })).token);
      await page.shows(".messages", /"unseen"/);
      assertFalse(/images|Retry|Discard|Resume/.test(await page.textOf("main")));
    });
    assertEquals(page.errors, []);
  },
);
