// The editor, the folders and the search of the dashboard in a real browser.

import { assert, assertEquals, assertFalse, assertGreater, assertLess } from "@std/assert";
import { connect, put } from "@raftkv/client";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";
import { CHANGE_STEPS } from "./change_steps.ts";
import { FORM_STEPS } from "./form_steps.ts";
import { CLOSED, EDITOR, type NodeScene, type NodeSteps, submitsOnEnter } from "./scene.ts";
import { TRUTHFUL_STEPS } from "./truthful_steps.ts";

const DOCUMENT = JSON.stringify(Array.from({ length: 1_200 }, (_, at) => `item ${at}`), null, 2);

/** The expression that holds if nothing hides the first changed line of a conflict. */
const SHOWS_CHANGE =
  `[...document.querySelectorAll("dialog :is(del, ins)")].slice(0, 1).some((part) => {
  const { left, top } = part.getBoundingClientRect();
  const height = parseFloat(getComputedStyle(part).lineHeight);
  return [1, height - 1].every((down) => document.elementFromPoint(left + 1, top + down) === part);
})`;

/** Stores a text, opens it, and waits until the editor has the focus. */
async function edit({ kv, page, show }: NodeScene, key: string, text: string): Promise<void> {
  await kv.put(key, text);
  await show(hrefOfKey(key));
  await page.shows("#key h2", new RegExp(key));
  await page.click("Edit");
  await page.waitFor(`${EDITOR}?.activeElement`);
}

async function press(page: BrowserPage, keys: string): Promise<void> {
  for (const key of keys.split(" ")) await page.press(key);
}

async function save(
  { kv, page }: NodeScene,
  key: string,
  { hasMistake = false } = {},
): Promise<unknown> {
  if (hasMistake) {
    for (const name of ["Save", "Save it as text, with the mistake"]) await page.click(name);
  }
  await page.click("Save");
  await page.waitFor(CLOSED);
  return (await kv.get(key))?.value;
}

const STEPS: NodeSteps = {
  async "the editor loads at its first use, and again after a failure"({ kv, page, show }) {
    await kv.put("first", "text");
    await show(hrefOfKey("first"));
    await page.shows("#key pre", /text/);
    const loads =
      `performance.getEntriesByType("resource").some(({ name }) => /editor/.test(name))`;
    assertFalse(await page.evaluate(loads));
    await page.refuseOnce(/editor\.js/);
    for (const name of ["Edit", "Try again"]) await page.click(name);
    await page.shows(".cm-content", /^text$/);
    await page.click("Cancel");
  },

  async "a long document fills the window, begins at its top, and can be searched"(scene) {
    const { page } = scene;
    await edit(scene, "long", DOCUMENT);
    await page.shows(".cm-lineNumbers", /^1\n2\n[^]*\n30\n/);
    const colours = `[...${EDITOR}.querySelectorAll(".cm-line, .cm-line span")]
      .map((each) => getComputedStyle(each).color)`;
    await page.waitFor(`new Set(${colours}).size > 1`);
    await press(page, "Control+f m Space 1 1 9 9 Enter");
    await page.shows(".cm-content", /item 1199/);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulate({ width: 1360, colorScheme });
      await assertAccessible(page);
    }
    await page.press("Escape");
    await page.waitFor(`!${EDITOR}.querySelector(".cm-search")`);
    assertEquals(await save(scene, "long"), DOCUMENT);
  },

  async "editing valid JSON into invalid JSON shows a warning with the line, and is saved only after a question"(
    scene,
  ) {
    const { page } = scene;
    await edit(scene, "broken", DOCUMENT);
    await press(page, "ArrowDown ArrowDown End Backspace");
    await page.shows("dialog", /Line 4: Comma expected[^]*was valid JSON/);
    await page.shows(".mistake", /item 2/);
    await assertAccessible(page);
    assertEquals(
      await save(scene, "broken", { hasMistake: true }),
      DOCUMENT.replace('"item 1",', '"item 1"'),
    );
    assertFalse((await page.textOf("main")).includes("A write, explained"));
  },

  async "a YAML error is shown with its line, and disappears after undo"(scene) {
    const { page } = scene;
    await edit(scene, "app", "a: 1\nb: 2\n");
    await press(page, "ArrowDown Delete a");
    await page.shows("dialog", /Line 2: Map keys must be unique/);
    await press(page, "Control+z Control+z");
    await page.waitFor(`!document.querySelector("dialog .bad")`);
    assertEquals(await save(scene, "app"), "a: 1\nb: 2\n");
  },

  async "editing preserves mixed line endings, a byte-order mark and trailing spaces"(scene) {
    const { page } = scene;
    await edit(scene, "mixed", "\ufeffa \r\nb\n\t\r\nc\r\nd\r\ne");
    await press(page, "Control+a Control+x Control+v Control+Home End x ArrowDown End Enter z");
    assertEquals(await save(scene, "mixed"), "\ufeffa x\r\nb\nz\r\n\t\r\nc\r\nd\r\ne");
  },

  async "typing replaces a selection without violating the content security policy"(scene) {
    const { page } = scene;
    const cases = [
      ["coloured", "ArrowDown End ArrowLeft Shift+Home 1 2", DOCUMENT.replace('"item 0"', "12")],
      ["lines", "End Shift+ArrowDown x", DOCUMENT.replace("\n ", "x")],
      ["all", "Control+a x y", "xy"],
      ["undone", "Control+a x Control+z", DOCUMENT],
    ] as const;
    for (const [key, keys, expected] of cases) {
      await edit(scene, key, DOCUMENT);
      await press(page, keys);
      const hasMistake = key === "lines" || key === "all";
      assertEquals(await save(scene, key, { hasMistake }), expected);
    }
    assertEquals(page.errors, []);
  },

  async "a text value keeps its whitespace when edited in JSON mode"(scene) {
    const { page } = scene;
    await edit(scene, "layout", '{\r\n\t"a": [1,2]\r\n}\r\n');
    for (const name of ["JSON", "Value"]) await page.click(name);
    await press(page, "Control+Home End Space");
    await page.click("Text");
    assertEquals(await save(scene, "layout"), '{ \r\n\t"a": [1,2]\r\n}\r\n');
  },

  async "Tab moves the focus out of the editor, and on a phone the editor fills most of the screen"(
    scene,
  ) {
    const { kv, page } = scene;
    await page.emulate({ width: 375, height: 667 });
    await edit(scene, "phone", "");
    assertGreater(await page.evaluate<number>(`${EDITOR}.host.clientHeight`), 333);
    await page.click("Find");
    await page.waitFor(`${EDITOR}.querySelector(".cm-search")`);
    await assertAccessible(page);
    await press(page, "Escape 1 Tab Tab Tab Tab Enter");
    await page.waitFor(CLOSED);
    assertEquals((await kv.get("phone"))?.value, "1");
    await page.emulate({ width: 1360 });
  },

  async "Enter in another field of the editor dialog does not save the value"(scene) {
    const { kv, page } = scene;
    await edit(scene, "draft", "a:");
    await press(page, "End Enter Tab b");
    assertFalse(await submitsOnEnter(page));
    await page.click("Find");
    for (const name of ["Replace", "regexp", "After a time"]) {
      await page.click(name);
      assertFalse(await submitsOnEnter(page), name);
    }
    await page.fill("Time to live", "5");
    assertFalse(await submitsOnEnter(page));
    await page.press("Tab");
    assertFalse(await submitsOnEnter(page));
    await press(page, "Tab Tab");
    assert(await submitsOnEnter(page));
    await page.waitFor(CLOSED);
    assertEquals((await kv.get("draft"))?.value, "a:\n");

    await page.click("New key");
    await page.fill("Key", "unfinished");
    assertFalse(await submitsOnEnter(page));
    await page.click("Cancel");
  },

  async "Enter submits a dialog that has no editor"({ kv, page, show }) {
    await kv.put("original", "text");
    await show(hrefOfKey("original"));
    await page.shows("#key h2", /original/);
    await page.click("Copy…");
    await page.fill("New name", "twin");
    assert(await submitsOnEnter(page));
    await page.shows("#key h2", /twin/);
  },

  async "Find and Replace take backslashes as typed, except with regexp"(scene) {
    const { page } = scene;
    const text = "a\\nb a\nb \\\\";
    const cases = [
      ["found", "a\\nb", "x", ["replace all"], "x a\nb \\\\"],
      ["inserted", "\\\\", "\\t\\r\\n\\\\$&", ["next", "replace"], "a\\nb a\nb \\t\\r\\n\\\\$&"],
      ["escaped", "(a)\\nb", "$1\\t", ["regexp", "replace all"], "a\\nb a\t \\\\"],
      ["switched", "a\\nb", "\\t", ["regexp", "regexp", "replace all"], "\\t a\nb \\\\"],
    ] as const;
    for (const [key, sought, replacement, clicks, expected] of cases) {
      await edit(scene, key, text);
      for (const key of ["Control+f", ...sought]) await page.press(key);
      await page.fill("Replace", replacement);
      for (const name of clicks) await page.click(name);
      assertEquals(await save(scene, key), expected);
    }

    await edit(scene, "selected", text);
    await press(page, `${"Shift+ArrowRight ".repeat(4)}Control+f`);
    await page.click("replace all");
    assertEquals(await save(scene, "selected"), " a\nb \\\\");
  },

  async "an edit conflict shows its first changed line without scrolling, at any screen size"(
    scene,
  ) {
    const { kv, page } = scene;
    const text = Array.from({ length: 900 }, (_, at) => `${at} ${"word ".repeat(40)}`).join("\n");
    const changed = text.replace("\n800 ", "\nearly ").replace("\n850 ", "\nlate ");
    const screens = [{ width: 375, height: 667 }, { width: 667, height: 375 }, { width: 1360 }];
    for (const screen of screens) {
      const key = `contested${screen.width}`;
      await page.emulate(screen);
      await edit(scene, key, text);
      await page.press("x");
      await kv.put(key, changed);
      await page.shows("dialog pre", /^\s*… 800 unchanged lines …\n− 800 .*\n\+ early [^]*\+ late/);
      await page.waitFor(SHOWS_CHANGE);
      await page.press("Escape");
      await page.waitFor(CLOSED);
      await page.click("Edit");
      await page.waitFor(`${EDITOR}?.activeElement && ${SHOWS_CHANGE}`);
      await page.click("Cancel");
    }
  },

  async "the diff of an edit conflict with very many changed lines starts at the first difference"(
    scene,
  ) {
    const { kv, page } = scene;
    const lines = Array.from({ length: 2_000 }, (_, at) => `line ${at}`);
    await edit(scene, "rewritten", lines.join("\n"));
    await kv.put("rewritten", lines.map((line, at) => at < 900 ? line : `${line}!`).join("\n"));
    await page.shows("dialog pre", /^\s*… 900 unchanged lines …\n− line 900\n[^]*\+ line 900!/);
    await page.waitFor(SHOWS_CHANGE);
    await page.click("Cancel");
  },

  async "copy and rename keep a key's bytes and expiry, and never overwrite an existing key"(
    scene,
  ) {
    const { kv, page, show } = scene;
    await kv.put("taken", "theirs");
    await kv.put("old", Uint8Array.of(0xff), { ttl: 600 });
    const { raw } = (await kv.get("old"))!;
    await show(hrefOfKey("old"));
    for (const [verb, name] of [["Copy", "copy"], ["Rename", "new"]] as const) {
      await page.click(`${verb}…`);
      await page.fill("New name", "taken");
      await page.click(verb);
      await page.shows("dialog", /Nothing was written: .*exists/);
      await assertAccessible(page);
      await page.fill("New name", name);
      await page.click(verb);
      await page.shows("#key h2", new RegExp(name));
    }
    const [taken, old, copy, renamed] = await Promise.all(
      ["taken", "old", "copy", "new"].map((key) => kv.get(key)),
    );
    assertEquals([taken?.value, old?.raw, copy], ["theirs", raw, null]);
    assertEquals(renamed?.raw, raw);
    assertLess((await kv.leaseTime(renamed!.lease!))!.ttl, 601);

    await using lease = await kv.lease({ ttl: 600 });
    await kv.put("held", 1, { lease });
    await show(hrefOfKey("held"));
    await page.shows("#key h2", /held/);
    await page.click("Rename…");
    await page.fill("New name", "still held");
    await page.click("Rename");
    await page.shows("#key h2", /still held/);
    assertEquals((await kv.get("still held"))?.lease, lease.id);
  },

  async "a Deno KV key is renamed by entering the new key as an array"({ url, page, show }) {
    using kv = await openRemote(url);
    await kv.set(["users", 1], new Date(0));
    await show("keys?prefix=deno/default/");
    for (const name of ['["users", 1]', "Rename…"]) await page.click(name);
    await page.fill("New name", '["users", 2]');
    await page.click("Rename");
    await page.waitFor(CLOSED);
    assertEquals((await kv.get(["users", 2])).value, new Date(0));
  },

  async "the folder separator can be switched to a colon or a period"({ kv, page, show }) {
    const keys = ["r/cache:page:1", "r/cache:page:2", "r/cache:db.host", "r/cache:db.port", "r/z"];
    await kv.txn().then(...keys.map((key) => put(key, 1))).commit();
    await show("keys?prefix=r/");
    await page.shows("#folder tbody", /^cache:db\.host/);
    await page.select("Folders end at", ":");
    await page.click("cache:");
    await page.shows("#folder tbody", /^page:\s+2 keys[^]*db\.host/);
    await page.click("page:");
    await page.shows("#folder h2", /r\/\s+cache:\s+page:$/);
    await assertAccessible(page);
    await page.click("r/");
    await page.select("Folders end at", ".");
    await page.shows("#folder tbody", /^cache:db\.\s+2 keys/);
  },

  async "search matches a full key name within a folder, and ignores case unless Match case is on"(
    { kv, page, show },
  ) {
    await kv.txn().then(put("users/77", "Zoë"), put("users/78", "Ada")).commit();
    for (const search of ["users/77", "USERS/77", "ZOË"]) {
      await page.goto(
        await page.evaluate(`location.href.split("#")[0] + "#keys?prefix=users/&search=${search}"`),
      );
      await page.shows("#folder", /1 match[^]*77\s+Zoë/);
    }
    await page.click("Match case");
    await page.shows("#folder", /0 matches/);
    await show("keys?search=users/*");
    await page.shows("#folder", /not a wildcard/);
    assert(await page.offers("Match case"));
  },
};

Deno.test(
  "[system] the dashboard's value editor, folder view and key search work in a real browser",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ data: ":memory:" });
    await using kv = connect({ endpoints: [url], timeoutMs: 60_000 });
    await using page = await BrowserPage.open(`${url}/`);
    await page.emulate({ width: 1360 });
    const show = (fragment: string) => page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
    for (
      const [name, step] of Object.entries({
        ...STEPS,
        ...FORM_STEPS,
        ...CHANGE_STEPS,
        ...TRUTHFUL_STEPS,
      })
    ) {
      // A step begins where the one before it has ended.
      if (!await test.step(name, () => step({ kv, url, page, show }))) return;
    }
    assertEquals(page.errors, []);
  },
);
