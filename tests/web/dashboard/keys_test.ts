// The page of the keys in a real browser: a full store, Kubernetes' data, and the past.

import { assert, assertEquals, assertFalse } from "@std/assert";
import { type Client, connect, put } from "@raftkv/client";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";
import { CLOSED, EDITOR } from "./scene.ts";

interface Scene {
  readonly kv: Client;
  readonly page: BrowserPage;
  readonly show: (fragment: string) => Promise<unknown>;
}

const POD = new TextEncoder().encode("k8s\0\n\t\n\x02v1\x12\x03Pod\x12\x05nginx\x1a\x07default");

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "a list has previews, sizes and ages, and skips folders with one child"(scene) {
    const { kv, page, show } = scene;
    const pods = Array.from({ length: 40 }, (_, at) => put(`/registry/pods/default/p${at}`, POD));
    await kv.txn().then(...pods, put("/registry/ranges/ips", "10.0.0.0/8")).commit();
    await show("keys");
    await page.shows(
      "#folder tbody",
      /^\/registry\/pods\/default\/\s+40 keys\s+1\.21 KiB\s+\/registry\/ranges\/ips\s+10\.0\.0\.0\/8\s+10 B\s+\d+ (?:s|min) ago$/,
    );
    await page.click("/registry/pods/default/");
    await page.shows("#folder tbody", /^p0\s+k8s Pod nginx default\s+31 B/);
    assertFalse(await page.offers("Revision"));
    await assertAccessible(page);
  },

  async "a binary value shows its readable parts"({ page }) {
    await page.click("p0");
    await page.shows("#key pre", /^00000000 {2}6b 38 73 00 .* \|k8s\.{5}v1\.\.Pod\.\|\n00000010 /);
    await page.click("Text");
    await page.shows("#key pre", /^k8s·+v1··Pod··nginx··default$/);
    await page.click("Close");
    await page.waitFor(`!document.querySelector("#key")`);
  },

  async "on a phone, a link to a key shows its value"({ page }) {
    await page.emulate({ width: 390, height: 700, colorScheme: "dark" });
    await page.goto(
      await page.evaluate("location.origin") + hrefOfKey("/registry/pods/default/p9"),
    );
    await page.shows("main", /40 keys in all[^]*\|k8s\.{5}\|/);
    assert(
      await page.evaluate(`{
        const value = document.querySelector("#key pre");
        const { top, bottom } = value.getBoundingClientRect();
        top >= 0 && bottom <= innerHeight && value.scrollWidth <= value.clientWidth;
      }`),
    );
    await assertAccessible(page);
    await page.emulate({ width: 1360 });
    await page.shows("#key pre", /^00000000 {2}6b 38 73/);
  },

  async "the keys and changes pages can show the store as of an earlier time"({ kv, page, show }) {
    const { revision } = await kv.put("mode", "first");
    const { timeMs } = await kv.diff({ from: revision, revision });
    const second = Math.floor(timeMs! / 1_000);
    await until(
      "the next second",
      async () => (await kv.revisionAt({ agoMs: 0 })).timeMs >= 1_000 * (second + 2),
    );
    await kv.put("mode", "second");
    // The browser has the time zone of this process. A field drops seconds that are 0.
    const local = Temporal.Instant.fromEpochMilliseconds(1_000 * second)
      .toZonedDateTimeISO(Temporal.Now.timeZoneId()).toPlainDateTime().toString()
      .replace(/:00$/, "");
    await show(hrefOfKey("mode"));
    await page.click("Go back in time…");
    await page.select("Keys as of: unit", "date and time");
    await page.fill("Keys as of", local);
    await page.click("Show");
    await page.shows("main", new RegExp(`read-only\\s+revision ${revision}\\b[^]*Bytes\\s+first`));
    await assertAccessible(page);
    await page.select("Keys as of: unit", "days ago");
    await page.fill("Keys as of", "2");
    await page.click("Show");
    await page.shows("main", /does not reach back[^]*no keys here/);
    await page.click("Back to now");
    await page.shows("#key pre", /second/);
    assertFalse(await page.offers("Revision"));

    await page.click("Changes");
    await page.select("From: unit", "date and time");
    assertEquals(await page.evaluate(`document.querySelector("[name='to kind']").value`), "now");
    assertFalse(await page.offers("To"));
    await page.fill("From", local);
    await page.click("Show");
    await page.shows("#diff", /1 key differs[^]*− first\s+\+ second/);
    await page.select("To: unit", "hours ago");
    await page.fill("To", "1");
    await page.click("Show");
    await page.shows("main", /From is later than To/);
    await assertAccessible(page);
  },

  async "a key last changed before the compacted revision shows only a lower bound for its age"(
    { kv, page, show },
  ) {
    await kv.compact((await kv.put("later", 1)).revision);
    await show("keys");
    await page.shows("#folder tbody", /mode\s+second\s+6 B\s+over \d+ (?:s|min)/);
  },

  async "an unsaved draft survives Escape, navigation and the deletion of its key, and keeps CRLF"(
    { kv, page, show },
  ) {
    const asksToStay = () =>
      page.evaluate(`!dispatchEvent(new Event("beforeunload", { cancelable: true }))`);
    await kv.put("hosts", "one\r\n");
    await show(hrefOfKey("hosts"));
    await page.click("Edit");
    await page.fill("Value", "one\ntwo\n");
    await page.press("Escape");
    await page.shows("#key", /unsaved draft/);
    await page.click("Leases");
    assert(await asksToStay());
    await kv.delete("hosts");
    await show(hrefOfKey("hosts"));
    for (const name of ["Edit", "Let my value replace it", "Save"]) await page.click(name);
    await page.waitFor(CLOSED);
    assertEquals((await kv.get("hosts"))?.value, "one\r\ntwo\r\n");
    assertFalse(await asksToStay());
  },

  async "the editor rejects a lossy format switch and an existing key name, and Cancel discards the draft"(
    { page },
  ) {
    await page.click("New key");
    await page.fill("Key", "hosts");
    await page.click("Bytes");
    await page.fill("Value", "ff");
    await page.click("Text");
    await page.shows("dialog", /would change some of its bytes/);
    await page.shows("dialog label:has(:checked)", /Bytes/);
    await page.click("Save");
    await page.shows("dialog", /This key exists/);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
    await page.click("New key");
    await page.waitFor(`${EDITOR}?.querySelector(".cm-content").textContent === ""`);
    await page.click("Cancel");
  },

  async "the large folder of a full store is found and deleted, and writes succeed"(scene) {
    const { kv, page, show } = scene;
    // By name, the large folder is on the second page.
    await kv.txn().then(...Array.from({ length: 120 }, (_, at) => put(`a${at}`, at))).commit();
    const blob = new Uint8Array(900_000);
    for (let at = 0; await outcomeOf(kv.put(`var/uploads/${at}`, blob)) === "ok";) at++;
    await show("keys?sort=size");
    await page.shows("#folder", /Share\s+var\/uploads\/\s+10 keys\s+8\.58 MiB\s+100%[^]*To free/);
    await assertAccessible(page);
    for (const name of ["var/uploads/", "Delete folder…"]) await page.click(name);
    await page.shows("dialog", /cannot be undone/);
    await page.fill("Type delete to confirm", "delete");
    await page.click("Delete");
    await page.shows("dialog", /^Deleted 10 keys[^]*accepts writes again/);
    assertEquals(await outcomeOf(kv.put("after", blob)), "ok");
    for (const name of ["Close", "All keys"]) await page.click(name);
    await page.shows("#folder", /Share\s+after\s/);
  },
};

Deno.test(
  "[system] the dashboard's keys page lists, shows, edits and deletes keys in a real browser",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:", "quota-bytes": `${8 * 2 ** 20}` });
    await using kv = connect({ endpoints: [node.url], timeoutMs: 60_000 });
    await using page = await BrowserPage.open(`${node.url}/`);
    await page.emulate({ width: 1360 });
    const show = (fragment: string) => page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
    for (const [name, step] of Object.entries(STEPS)) {
      // A step begins where the one before it has ended.
      if (!await test.step(name, () => step({ kv, page, show }))) return;
    }
    assertEquals(page.errors, []);
  },
);
