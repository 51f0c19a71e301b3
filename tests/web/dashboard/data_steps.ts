// Steps of the browser test with data of Deno KV, histories, expiry, whole folders and large values.

import { assert, assertEquals, assertFalse, assertLess } from "@std/assert";
import { put } from "@raftkv/client";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { CLOSED, fill, type Steps } from "./scene.ts";

export const DATA_STEPS: Steps = {
  async "a Deno KV entry is searched, displayed and edited as a JavaScript value"(scene) {
    const { node, page, show } = scene;
    using kv = await openRemote(node.url);
    const user = { name: "Zoë", created: new Date(0), roles: new Set(["admin"]), visits: 3n };
    await kv.set(["users", 1], user, { expireIn: 3_600_000 });
    await kv.set(["https://a.test/x", "hits"], new Deno.KvU64(7n));
    await show("keys?prefix=deno/default/");
    await page.shows(
      "#folder",
      /\["https:\/\/a\.test\/x", "hits"\]\s+KvU64\(7n\)[^]*\["users", 1\]\s+expires\s+\{ name: "Zoë", created/,
    );
    await page.fill("Text in keys or values", "Zoë");
    await page.press("Enter");
    await page.click('["users", 1] expires');
    await page.shows(
      "#key",
      /^deno\/default\/\["users", 1\][^]*created: 1970-01-01T00:00:00\.000Z/,
    );
    await assertAccessible(page);
    const text = await page.textOf("#key pre");
    await page.click("Edit");
    await page.fill("Value", text.replace("3n", "3n 4"));
    await page.click("Save");
    await page.shows("dialog", /Expected "," or "}" \(line 5, column 14\)/);
    await page.fill("Value", text.replace('"admin"', '"admin", "ops"'));
    await page.click("Save");
    await page.shows("#key", /"ops"[^]*Time to live\s+\d+ min of/);
    assertEquals((await kv.get(["users", 1])).value, { ...user, roles: new Set(["admin", "ops"]) });
  },

  async "a new Deno KV key is entered as an array, and a key that Deno KV cannot see gets a warning"(
    scene,
  ) {
    const { node, page, show } = scene;
    await show("keys?prefix=deno/default/'users'/");
    await page.shows("#folder h2", /default\/\s+"users"$/);
    await page.click("New key");
    await page.fill("Key", "deno/default/'users'/31");
    await page.shows("dialog", /Programs of Deno KV cannot see this key/);
    await assertAccessible(page);
    await page.fill("Key", '["users", 31]');
    await page.fill("Value", "Map { 1 => 2026-01-31 }");
    assertFalse((await page.textOf("dialog")).includes("cannot see"));
    await page.click("Save");
    await page.waitFor(CLOSED);
    using kv = await openRemote(node.url);
    assertEquals((await kv.get(["users", 31])).value, new Map([[1, new Date("2026-01-31")]]));
  },

  async "an edit sets and removes a time to live"({ node: { client }, page, show }) {
    await client.put("flags/f1", "on");
    await show(hrefOfKey("flags/f1"));
    await page.shows("#key", /on[^]*Time to live\s+unlimited/);
    for (const name of ["Edit", "After a time"]) await page.click(name);
    await page.fill("Time to live", "3");
    await page.select("Unit", "hours");
    await page.click("Save");
    await page.shows("#key", /Time to live\s+3 h of 3 h/);
    await page.waitFor(CLOSED);
    for (const name of ["Edit", "Never", "Save"]) await page.click(name);
    await page.shows("#key", /Time to live\s+unlimited/);
    assertEquals((await client.get("flags/f1"))?.lease, undefined);
  },

  async "a key's history shows only that key's changes, with timestamps"(
    { node: { client }, page },
  ) {
    await client.txn().then(put("flags/f1", "off"), put("flags/f12", "other")).commit();
    await page.shows("#key", /off[^]*Changed at\s+revision [\d,]+\s+\d+ \w+ \d{4}, \d\d:/);
    await page.click("History");
    const [list] = await page.shows("#revisions", /(?:changed[^]*){3}created[^]*\d\d:\d\d:\d\d/);
    await page.evaluate(`document.querySelector("#revisions li a").click()`);
    const [diff] = await page.shows("#diff", /1 key differs[^]*− on\s+\+ off[^]*/);
    assertFalse((list + diff).includes("f12"));
    await assertAccessible(page);
    await page.click("Undo");
    await page.shows("dialog", /1 key/);
    await page.click("Undo");
    await page.waitFor(CLOSED);
    assertEquals((await client.list({ prefix: "flags/" }).next()).value?.value, "on");
    assertEquals((await client.get("flags/f12"))?.value, "other");
  },

  async "a folder of thousands of keys is deleted, and rolled back"({ node, page, show }) {
    await fill(node, 5_000);
    await show("keys?prefix=many/");
    await page.shows("#folder", /5,000 keys in all/);
    await page.click("Delete folder…");
    await page.shows("dialog", /This deletes 5,000 keys/);
    await page.fill("Type delete to confirm", "yes");
    await page.click("Delete");
    await page.shows("dialog", /Nothing was deleted/);
    await page.fill("Type delete to confirm", "delete");
    await page.click("Delete");
    await page.shows("dialog", /^Deleted 5,000 keys[^]*not atomic/);
    await page.click("See or undo the deletion");
    await page.shows("#diff", /5,000 keys differ/);
    await node.client.put("many/100/0", "newer");
    for (const name of ["Undo", "Preview"]) await page.click(name);
    await page.shows("dialog", /^Roll back 4,999 keys[^]*many\/100\/0: it changed meanwhile/);
    await assertAccessible(page);
    assertEquals(await node.client.get("many/101/1"), null);
    await page.click("Roll back");
    await page.shows("dialog", /^Restored 4,999 keys/);
    await page.click("Close");
    assertEquals((await node.client.get("many/101/1"))?.value, 1);
    assertEquals((await node.client.get("many/100/0"))?.value, "newer");
  },

  async "undoing a deletion is offered only until its revision is compacted"({ node, page, show }) {
    await node.client.put("brief/a", 1);
    await show("keys?prefix=brief/");
    await page.click("Delete folder…");
    await page.fill("Type delete to confirm", "delete");
    await page.click("Delete");
    await page.shows("dialog", /See or undo the deletion/);
    await node.client.compact((await node.client.put("later", 1)).revision);
    await page.shows("dialog", /The history has not kept this change/);
    await page.click("Close");
  },

  async "a rollback to a time before the retained history shows where the history begins"(
    { page, show },
  ) {
    await show("keys?prefix=flags/");
    await page.click("Roll back…");
    await page.fill("How long ago", "9");
    await page.select("Unit", "days");
    await page.click("Preview");
    await page.shows("dialog", /The history begins at/);
    await page.press("Escape");
    await page.waitFor(CLOSED);
  },

  async "very large keys and values written through the etcd API are displayed truncated"(
    { node, page, show },
  ) {
    const write = async (key: Uint8Array | string, value: Uint8Array) => {
      const bytes = typeof key === "string" ? new TextEncoder().encode(key) : key;
      const body = JSON.stringify({ key: bytes.toBase64(), value: value.toBase64() });
      const response = await fetch(`${node.url}/v3/kv/put`, { method: "POST", body });
      assert(response.ok, await response.text());
    };
    const large = new Uint8Array(1_570_000).fill(0xfe);
    await write("large/value", large);
    await write("large/value", large.with(500_000, 1));
    await write(`large/${"k".repeat(16_000)}`, Uint8Array.of(1));
    await write(Uint8Array.of(...new TextEncoder().encode("large/"), 0xff), Uint8Array.of(1));
    await show(hrefOfKey("large/value"));
    await page.shows("#key", /first 100,000 characters[^]*1,570,000 bytes[^]*up to 1 MiB/);
    await page.shows("#folder", /3 keys in all[^]*k{300}…[^]*value[^]*"\\udcff"\s+not UTF-8/);
    assertFalse(await page.offers("Edit"));
    await page.click("History");
    await page.shows("#revisions", /changed/);
    await page.evaluate(`document.querySelector("#revisions li a").click()`);
    await page.shows("#diff", /unchanged lines[^]*\+ 0007a120 {2}01 fe/);
    assertLess((await page.textOf("#diff")).length, 5_000);
    await show(hrefOfKey(`large/${"k".repeat(16_000)}`));
    await page.shows("#key", /This key has 16,006 bytes/);
    await assertAccessible(page);
  },
};
