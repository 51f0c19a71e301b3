// Steps in which the dashboard must neither claim nor save something other than what happened or was meant.

import { assertEquals, assertFalse } from "@std/assert";
import { hrefOfKey } from "../../../web/dashboard/route.ts";
import { CLOSED, EDITOR, type NodeScene, type NodeSteps } from "./scene.ts";

/** Stores a text, and replaces it in the editor. */
async function retype(
  { kv, page, show }: NodeScene,
  key: string,
  [stored, typed]: string[],
): Promise<void> {
  await kv.put(key, stored!);
  await show(hrefOfKey(key));
  await page.shows("#key h2", new RegExp(key));
  await page.click("Edit");
  await page.waitFor(`${EDITOR}?.activeElement`);
  if (typed !== undefined) await page.fill("Value", typed);
}

/** The steps, for the test of the editor. */
export const TRUTHFUL_STEPS: NodeSteps = {
  async "a key that only looks like one of Deno KV needs a confirmation"({ kv, page, show }) {
    await show("keys");
    await page.click("New key");
    const withDatabase = [' deno/default/["users", 1]', 'deno/["users", 1]', "Deno/app/[users]"];
    for (
      const key of [...withDatabase, '["users", 5', "[users, 6]", ' ["users", 7]', "[“users”]"]
    ) {
      await page.fill("Key", key);
      await page.shows("dialog", /not in the notation of Deno KV/);
      assertFalse(await page.evaluate(`document.querySelector("dialog form").checkValidity()`));
    }
    await page.evaluate(`document.querySelector("dialog [type=checkbox]").click()`);
    await page.click("Save");
    await page.waitFor(CLOSED);
    assertEquals(await kv.count({ prefix: "[“" }), 1);
  },

  async "Changes takes a prefix of the default database, and offers an undo only once"(
    { kv, page, show },
  ) {
    const { revision } = await kv.put("deno/default/'members'/'ada'", 1);
    await show("changes");
    await page.fill("Prefix", '["members"]');
    await page.click("Show");
    await page.shows("#revisions", /"members", "ada"/);
    await show(`changes?from=${revision - 1}&revision=${revision}`);
    await page.shows("#diff", /1 key differs/);
    for (const name of ["Undo", "Undo"]) await page.click(name);
    await page.shows("#diff", /Undone/);
    assertFalse(await page.offers("Undo"));
  },

  async "a value that has just stopped being JSON or YAML is not saved without a question"(scene) {
    const edits = [
      ['{ "a": 1 }', '"a": 1 }', 1],
      ["a: 1\nb: 2\n", "a 1\nb: 2\n", 1],
      ["a: 1\nb: 2\nc: 3\n", 'a: 1\nb: "2\nc: 3\n', 2],
    ] as const;
    for (const [at, [stored, typed, line]] of edits.entries()) {
      await retype(scene, `plain-${at}`, [stored, typed]);
      await scene.page.click("Save");
      await scene.page.shows("dialog", new RegExp(`mistake in line ${line}\\b`));
      await scene.page.click("Cancel");
      await scene.page.waitFor(CLOSED);
    }
  },

  async "a mistake in a value of Deno KV is shown, and a string in a JSON file is none"(scene) {
    const { page } = scene;
    await retype(scene, "string.json", ["hello"]);
    await page.waitFor(`${EDITOR}.querySelector(".cm-content").innerText === '"hello"'`);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
    await scene.show(hrefOfKey("deno/default/'note'"));
    await scene.kv.put("deno/default/'note'", "text");
    await page.shows("#key", /"text"/);
    await page.click("Edit");
    await page.fill("Value", "{ a: ");
    await page.waitFor(`document.querySelector("dialog [role=status] .warning")`);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
  },

  async "the search field follows Back"({ page, show }) {
    const holds = (text: string) =>
      page.waitFor(`document.querySelector("[name=search]")?.value === "${text}"`);
    await show("keys?search=one");
    await holds("one");
    await page.fill("Text in keys or values", "two");
    await page.click("Search");
    await page.waitFor(`location.hash.includes("two")`);
    await page.evaluate("history.back()");
    await holds("one");
  },

  async "an emptied page of leases and an ended lease are called so"({ kv, page, show }) {
    const [first, second] = [await kv.lease({ ttl: 600 }), await kv.lease({ ttl: 600 })];
    await show(`leases?after=${first.id}`);
    await page.click(`Revoke lease ${second.id}`);
    await page.shows("dialog", /This ends the lease/);
    await second.revoke();
    await page.shows("dialog", /This lease has ended/);
    assertFalse(await page.offers("Revoke"));
    await page.click("Close");
    await page.shows("#lease-list", /This page has no leases any more/);
    await first.revoke();
  },
};
