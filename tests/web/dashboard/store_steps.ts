// Steps of the browser test on the pages of keys, changes and leases.

import { assertEquals, assertFalse, assertMatch } from "@std/assert";
import { put } from "@raftkv/client";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { until } from "../../support/harness/until.ts";
import { CLOSED, fill, loseNextResponse, type Steps } from "./scene.ts";

const MARKUP = `<img src=x onerror="document.title='run'">&a=#+%`;

export const STORE_STEPS: Steps = {
  async "keys and values containing HTML are displayed as text, and appear without a reload"(
    { node, page, show },
  ) {
    await page.click("Keys");
    await page.shows("#folder", /no keys here/);
    await node.client.txn().then(put(MARKUP, MARKUP), put("\u202egpj.exe", 1)).commit();
    await page.shows("#folder", /"\\u202egpj\.exe"/);
    await page.click(MARKUP);
    await page.shows("#key pre", /img/);
    assertEquals(await page.textOf("#key pre"), MARKUP);
    await page.click("Bytes");
    await page.shows("#key pre", /^00000000 {2}3c 69 6d 67/);
    await assertAccessible(page);
    await show("changes?from=1");
    await page.shows("#diff", /\+ <img/);
    assertFalse(await page.evaluate(`!!document.querySelector("main img")`));
  },

  async "folders have exact counts and pages, and the keyboard finds a key"({ node, page, show }) {
    await fill(node, 1_000);
    await show("keys?prefix=many/");
    await page.shows("#folder", /1,000 keys in all[^]*\s100\/\s+5 keys\s+13 B/);
    await page.click("Next page");
    await page.shows(
      "#folder",
      /Changed\s+200\/[^]*299\/\s+5 keys\s+15 B\s+First page\s+Previous page\s+Folder/,
    );
    await page.click("Previous page");
    await page.shows(
      "#folder",
      /Changed\s+100\/[^]*199\/\s+5 keys\s+14 B\s+First page\s+Next page/,
    );
    await page.fill("Text in keys or values", "777");
    await page.press("Enter");
    await page.shows("#folder", /1 match[^]*277\/777\s+777\s+3 B/);
    for (const key of ["Tab", "Tab", "Enter"] as const) await page.press(key);
    await page.shows("#key pre", /^777$/);
    await page.waitFor(`document.activeElement.matches("#key h2")`);
  },

  async "a new JSON value keeps its large integer exactly, and a retry after a lost response writes it once"(
    { node, page },
  ) {
    await page.click("New key");
    await page.fill("Key", "app/id");
    await page.fill("Value", "[12345678901234567890");
    await page.click("JSON");
    await page.click("Save");
    await page.shows("dialog", /The value is not JSON/);
    await page.fill("Value", "[12345678901234567890]");
    await loseNextResponse(page);
    await page.click("Save");
    await page.click("Repeat safely");
    await page.shows("#key pre", /^\[\s+12345678901234567890\s+\]$/);
    assertEquals((await node.client.get("app/id"))?.version, 1);
  },

  async "an unknown write outcome stays unknown after a rejected retry, and editing removes the retry button"(
    { page },
  ) {
    await page.click("Edit");
    await page.evaluate(`{
      const real = fetch;
      const errors = [
        { code: "timeout", message: "Late.", retryable: true, outcome: "unknown" },
        { code: "no_leader", message: "Refused.", retryable: true, outcome: "not_applied" },
      ];
      fetch = async (url, init) => init.method === "POST" && errors.length > 0
        ? Response.json({ error: errors.shift() }, { status: 503 })
        : real(url, init);
    }`);
    await page.click("Save");
    await page.click("Repeat safely");
    const [notice] = await page.shows("dialog", /Refused.*/);
    assertMatch(notice, /\. The change may have taken effect\. Repeat safely/);
    await page.fill("Value", "2");
    await page.shows("dialog", /may have taken effect\.\s+Cancel/);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
  },

  async "saving after a concurrent write shows a conflict, and overwriting keeps the draft and the lease"(
    { node, page, show },
  ) {
    const { client } = node;
    await client.put("app/mode", "first");
    await show(hrefOfKey("app/mode"));
    await page.shows("#key pre", /first/);
    await page.click("Edit");
    await page.fill("Value", "mine");
    await client.put("app/mode", "theirs", { ttl: 3_600 });
    await page.click("Save");
    await page.shows("dialog", /− first\s+\+ theirs[^]*Nothing was written/);
    assertMatch(await page.textOf("dialog"), /Lease: none before, \d+ after/);
    const theirs = await client.get("app/mode");
    assertEquals(theirs?.value, "theirs");
    await assertAccessible(page);
    await page.click("Let my value replace it");
    await page.click("Save");
    await page.shows("#key", /mine[^]*of 60 min/);
    await page.waitFor(CLOSED);
    assertEquals((await client.get("app/mode"))?.lease, theirs?.lease);
  },

  async "a deleted key is still visible at an old revision, in a read-only view"({ node, page }) {
    const { modRevision } = (await node.client.get("app/mode"))!;
    await page.click("Delete");
    await page.shows("dialog", /Delete app\/mode\?/);
    await page.click("Delete");
    await page.shows("main", /1 key in all[^]*does not exist/);
    await page.click("Go back in time…");
    await page.select("Keys as of: unit", "revision");
    await page.fill("Keys as of", `${modRevision}`);
    await page.press("Enter");
    await page.shows("main", /read-only[^]*2 keys in all[^]*mine/);
    for (const name of ["Edit", "Delete", "New key"]) assertFalse(await page.offers(name));
    await page.click("Changes since");
    await page.shows("#diff", /1 key differs\.\s+deleted app\/mode\s+− mine/);
  },

  async "an undo is one transaction, and fails after a later change"({ node: { client }, page }) {
    const bytes = new Uint8Array([0, 255]);
    await client.put("app/a", bytes);
    const { revision } = await client.txn().then(put("app/a", 1), put("app/b", 2)).commit();
    await page.shows("#revisions li", /changed\s+app\/a\s+created\s+app\/b/);
    await page.evaluate(`document.querySelector("#revisions li a").click()`);
    await page.shows("#diff", /− 00000000 {2}00 ff\s+\|\.\.\|\s+\+ 1/);
    assertMatch(await page.textOf("#diff"), /Stored as: Bytes before, JSON after/);
    await assertAccessible(page);
    const undo = async () => {
      await page.click("Undo");
      await page.shows("dialog", /2 keys/);
      await page.click("Undo");
    };
    await undo();
    await page.waitFor(CLOSED);
    const undone = { revision: revision + 1 };
    assertEquals((await client.get("app/a", undone))?.value, bytes.toBase64());
    assertEquals(await client.get("app/b", undone), null);
    await page.evaluate("location.reload()");
    await undo();
    await page.shows("dialog", /Nothing was written/);
    await page.press("Escape");
    await page.waitFor(CLOSED);
  },

  async "an undo does not delete a key that a lease holds"({ node: { client }, page }) {
    await client.put("app/lock", "holder", { ttl: 600 });
    await page.shows("#revisions li", /created\s+app\/lock/);
    await page.evaluate(`document.querySelector("#revisions li a").click()`);
    await page.shows("#diff", /holder/);
    await page.click("Undo");
    await page.shows("dialog", /1 key/);
    await page.click("Undo");
    await page.shows("dialog", /app\/lock: a lease holds it now/);
    await page.press("Escape");
    await page.waitFor(CLOSED);
    assertEquals((await client.delete("app/lock")).deleted, 1);
  },

  async "lease TTLs count down without writes, and election leaders are shown by name"(
    { node, page },
  ) {
    await using elected = await node.client.elect("a/b", { value: "worker-3", ttl: 3_600 });
    await node.client.put("cache", "", { ttl: 100 });
    await page.click("Leases");
    await page.shows("#locks", new RegExp(`a/b\\s+election\\s+worker-3\\s+${elected.token}\\s+0`));
    const left = async () => Number((await page.shows("#lease-list", /cache\s+(\d+) s of 100/))[1]);
    const first = await left();
    await assertAccessible(page);
    await until("the lease to run down", async () => await left() < first);
  },

  async "pausing live updates clears the page's polling timer"({ page }) {
    await page.evaluate(`{
      const clear = clearInterval;
      clearInterval = (timer) => clear(globalThis.cleared = timer);
    }`);
    await page.click("Live");
    await page.shows("#summary", /Updates are paused/);
    await page.waitFor("cleared");
    await page.click("Live");
  },
};
