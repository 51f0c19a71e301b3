// Steps of the browser test in which the store changes behind the page, or a response is lost.

import { assertEquals, assertFalse, assertNotMatch } from "@std/assert";
import { put } from "@raftkv/client";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { until } from "../../support/harness/until.ts";
import { CLOSED, loseNextResponse, type NodeSteps } from "./scene.ts";

export const CHANGE_STEPS: NodeSteps = {
  async "Search searches again when it is pressed again"({ kv, page, show }) {
    await kv.put("s/gone", "needle");
    await show("keys?prefix=s/&search=needle");
    await page.shows("#folder", /1 match[^]*gone/);
    await kv.delete("s/gone");
    await kv.put("s/fresh", "needle");
    await page.click("Search");
    await page.shows("#folder", /1 match[^]*fresh/);
  },

  async "Show compares again, and does not count a key that has its old value again"(scene) {
    const { kv, page, show } = scene;
    const { revision } = await kv.txn().then(put("c/a", "old"), put("c/b", "old")).commit();
    await kv.put("c/a", "new");
    await show(`changes?prefix=c/&from=${revision}`);
    await page.shows("#diff", /, 1 key differs\.\s+changed c\/a/);
    await kv.txn().then(put("c/a", "old"), put("c/b", "new")).commit();
    await page.click("Show");
    await page.shows("#diff", /, 1 key differs\. Not counted: 1 key .*\s+changed c\/b/);
  },

  async "Undo reports its success"({ kv, page }) {
    await page.click("Undo");
    await page.shows("dialog", /1 key/);
    await page.click("Undo");
    await page.shows("#diff", /Undone: 1 key is as at revision/);
    assertEquals((await kv.get("c/b"))?.value, "old");
  },

  async "the error of a comparison goes when its fields change"({ page }) {
    await page.select("To: unit", "revision");
    await page.fill("To", "1");
    await page.click("Show");
    await page.shows("main", /From is later than To/);
    await page.select("To: unit", "now");
    await page.waitFor(`!document.querySelector(".moments .notice")`);
  },

  async "Rename stays open after a lost response, and can be repeated"({ page, show }) {
    await show(hrefOfKey("c/a"));
    await page.click("Rename…");
    await page.fill("New name", "c/renamed");
    await loseNextResponse(page);
    await page.click("Rename");
    await page.shows("#key", /may have taken effect[^]*does not exist/);
    await page.click("Repeat safely");
    await page.shows("#key h2", /c\/renamed/);
  },

  async "a lost response stays on the page when its dialog goes"({ page, show }) {
    await page.click("Delete");
    await loseNextResponse(page);
    await page.click("Delete");
    await page.shows("dialog", /may have taken effect/);
    await show("leases");
    await page.shows("#stray-failure", /^Delete c\/renamed: .* may have taken effect/);
    await page.click("Dismiss");
    assertFalse(await page.offers("Dismiss"));
  },

  async "deleting or renaming a lock's key warns of its holder, and promises no undo"(scene) {
    const { kv, page, show } = scene;
    await using _lock = await kv.lock("job", { ttl: 600 });
    await page.shows("#locks", /job/);
    await page.evaluate(`document.querySelector("#locks td a").click()`);
    for (const name of ["Delete", "Rename…", "Delete folder…"]) {
      await page.click(name);
      const [text] = await page.shows("dialog", /[^]*A holder is told to stop[^]*/);
      assertNotMatch(text, /You can (?:undo|roll)/);
      await page.click("Cancel");
    }
    await show("leases");
  },

  async "a lease is revoked after a confirmation that lists what ends with it"({ kv, page }) {
    const lock = await kv.lock("nightly", { ttl: 600 });
    const { value: held } = await kv.list({ prefix: "raftkv/locks/nightly/" }).next();
    await page.click(`Revoke lease ${held!.lease}`);
    await page.shows("dialog", /deletes 1 key[^]*raftkv\/locks\/nightly[^]*told to stop/);
    await assertAccessible(page);
    await loseNextResponse(page);
    await page.click("Revoke");
    await page.shows("#locks", /Nobody holds a lock/);
    await page.click("Repeat safely");
    await page.waitFor(CLOSED);
    await until("the holder to stop", () => lock.signal.aborted);

    await kv.put("brief", 1, { ttl: 600 });
    await page.click(`Revoke lease ${(await kv.get("brief"))!.lease}`);
    await page.click("Revoke");
    await page.waitFor(CLOSED);
    assertEquals(await kv.get("brief"), null);
  },

  async "Undo does not bring back the key of a lock"({ kv, page, show }) {
    await using lease = await kv.lease({ ttl: 600 });
    const { revision } = await kv.put("raftkv/locks/taken/1", 1, { lease });
    await kv.delete("raftkv/locks/taken/1");
    await show(`changes?from=${revision}`);
    await page.click("Undo");
    await page.shows("dialog", /1 key/);
    await page.click("Undo");
    await page.shows("dialog", /belongs to a lock/);
    await page.click("Cancel");
  },
};
