// Steps of the browser test on what the form of a key stores, asks and keeps.

import { assertEquals, assertFalse } from "@std/assert";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { CLOSED, type NodeSteps } from "./scene.ts";

const HAS_NO_ERROR = `!document.querySelector("dialog .notice.bad")`;

export const FORM_STEPS: NodeSteps = {
  async "a Deno KV key that is created from All keys is an object that programs see"(scene) {
    const { url, page, show } = scene;
    for (const [typed, path] of [['["people", 1]', ""], ['deno/app/["people", 1]', "/deno/app"]]) {
      await show("keys");
      await page.shows("#folder h2", /^All keys$/);
      await page.click("New key");
      await page.fill("Value", '{ name: "Zoë" }');
      await page.fill("Key", typed!);
      if (path === "") await page.shows("dialog", /the Deno KV key deno\/default\/\["people", 1\]/);
      await page.click("Save");
      await page.waitFor(CLOSED);
      using kv = await openRemote(url + path);
      assertEquals((await kv.get(["people", 1])).value, { name: "Zoë" });
    }
  },

  async "the list shows the bytes within a Deno KV value"({ url, page }) {
    using kv = await openRemote(`${url}/deno/app`);
    await kv.set(["people", 2], { avatar: Uint8Array.of(1, 255) });
    await page.shows("#folder", /avatar: Uint8Array \[1, 255\]/);
  },

  async "a bare folder name is refused, and the error goes when the name changes"(scene) {
    const { page, show } = scene;
    await page.click("New key");
    await page.fill("Value", "1");
    await page.click("Save");
    await page.shows("dialog", /Add a name for the key/);
    await page.click("Cancel");
    await show("keys?prefix=cfg/");
    await page.shows("#folder h2", /cfg\/$/);
    for (const name of ["New key", "Save"]) await page.click(name);
    await page.shows("dialog", /Add a name for the key/);
    await page.fill("Key", "cfg/app.json");
    await page.waitFor(HAS_NO_ERROR);
  },

  async "a .json name selects JSON, and a mistake in Text needs a question"({ kv, page }) {
    await page.shows("dialog label:has(:checked)", /JSON/);
    await page.click("Text");
    await page.fill("Key", "cfg/db.json");
    await page.fill("Value", '{"a": 1,}');
    await page.click("Save");
    await page.shows("dialog", /Save it as text[^]*Nothing was written: .* mistake in line 1/);
    assertEquals(await kv.get("cfg/db.json"), null);
    await page.fill("Value", '{"a": 1}');
    await page.waitFor(HAS_NO_ERROR);
    assertFalse(await page.offers("Save it as text, with the mistake"));
  },

  async "a resumed draft keeps its time to live"({ kv, page }) {
    await page.click("After a time");
    await page.fill("Time to live", "3");
    await page.select("Unit", "hours");
    await page.press("Escape");
    await page.shows("#folder", /unsaved draft/);
    for (const name of ["New key", "Save"]) await page.click(name);
    await page.shows("#key", /Stored as\s+Text[^]*of 3 h/);
    assertEquals((await kv.get("cfg/db.json"))?.value, '{"a": 1}');
  },

  async "the error of a conflict goes when the user overrides it"({ kv, page, show }) {
    await kv.put("cfg/mode", "first");
    await show(hrefOfKey("cfg/mode"));
    await page.shows("#key pre", /first/);
    await page.click("Edit");
    await kv.put("cfg/mode", "theirs");
    await page.click("Save");
    await page.shows("dialog", /Nothing was written/);
    await page.click("Let my value replace it");
    await page.waitFor(HAS_NO_ERROR);
    await page.click("Cancel");
  },
};
