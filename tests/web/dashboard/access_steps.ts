// Steps of the browser test on the Access page, signed in with `ada`, the only root token.

import { assertEquals, assertFalse, assertNotMatch } from "@std/assert";
import type { Kv } from "@raftkv/client";
import { assertAccessible } from "../../process/accessibility.ts";
import type { BrowserPage } from "../../process/browser_page.ts";
import { CLOSED, loseNextResponse, submitsOnEnter } from "./scene.ts";

interface AccessScene {
  readonly kv: Kv;
  /** The secret of `ada`. */
  readonly token: string;
  readonly page: BrowserPage;
}

async function shopRole({ auth }: Kv): Promise<unknown> {
  const role = (await auth.roles()).find(({ name }) => name === "shop");
  return role && [role.write, role.rights];
}

export const ACCESS_STEPS: Readonly<Record<string, (scene: AccessScene) => Promise<void>>> = {
  async "pressing Enter in the role dialog does not submit the form"({ page }) {
    await page.click("New role");
    await page.fill("Name", "shop");
    assertFalse(await submitsOnEnter(page));
    await page.fill("Prefixes to write", "shop/");
    for (const key of ["Enter", "x", "Tab"]) await page.press(key);
    assertFalse(await submitsOnEnter(page));
    await page.click("Save");
    await page.shows("#roles", /shop\/\s+x/);
  },

  async "saving a role that has changed shows a conflict, also while updates are paused"(scene) {
    const { kv, page } = scene;
    for (const name of ["Live", "Edit shop"]) await page.click(name);
    await kv.auth.putRole("shop", { write: ["x"] });
    for (const name of ["metrics", "Save"]) await page.click(name);
    await page.shows("dialog", /role was changed[^]*− Writes: shop\/[^]*Nothing was changed/);
    assertEquals(await shopRole(kv), [["x"], []]);
    await assertAccessible(page);
    await page.click("Let my version replace it");
    await loseNextResponse(page);
    for (const name of ["Save", "Repeat safely"]) await page.click(name);
    await page.waitFor(CLOSED);
    assertEquals(await shopRole(kv), [["shop/", "x"], ["metrics"]]);
  },

  async "a token that was created again under the open dialog is not revoked"({ kv, page }) {
    await kv.auth.createToken("ci", { roles: [] });
    for (const name of ["Live", "Revoke ci"]) await page.click(name);
    await kv.auth.revokeToken("ci");
    await kv.auth.createToken("ci", { roles: [], ttl: 3_600 });
    await page.click("Revoke");
    await page.shows("dialog", /Somebody has created ci again/);
    for (const name of ["Cancel", "Live"]) await page.click(name);
    await kv.auth.revokeToken("ci");
  },

  async "a role's name and prefix get errors that say what to write"({ page }) {
    await page.click("New role");
    await page.fill("Name", "..");
    assertFalse(await page.evaluate(`document.querySelector("dialog form").checkValidity()`));
    await page.fill("Name", "quoted");
    await page.fill("Prefixes to read", '"abc');
    await page.click("Save");
    await page.shows("dialog", /must be a whole JSON string/);
    await page.click("Cancel");
  },

  async "neither New role nor Delete destroys a role that the page has not seen"({ kv, page }) {
    await page.click("New role");
    await page.fill("Name", "admin");
    await kv.auth.putRole("admin", { rights: ["tokens"] });
    await page.click("Save");
    await page.shows("dialog", /admin exists already/);
    for (const name of ["Cancel", "Delete shop"]) await page.click(name);
    await kv.auth.putRole("shop", { write: ["y"] });
    await page.click("Delete");
    await page.shows("dialog", /Somebody has changed the role/);
    await page.click("Cancel");
    assertEquals(await shopRole(kv), [["y"], []]);
  },

  async "New token says that the secret is lost with the response"({ page }) {
    for (const name of ["New token", "admin"]) await page.click(name);
    await page.fill("Name", "bob");
    await loseNextResponse(page);
    await page.click("Create");
    await page.shows("dialog", /may have taken effect\. .* its secret is lost/);
    await page.click("Repeat safely");
    await page.shows("dialog", /bob exists now\. .* its secret is lost/);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
    assertFalse(await page.offers("Dismiss"));
  },

  async "closing New token before the response says that the secret is lost"({ page }) {
    for (const name of ["New token", "shop"]) await page.click(name);
    await page.fill("Name", "till");
    await page.evaluate(`{
      const real = fetch;
      const released = new Promise((resolve) => globalThis.release = resolve);
      fetch = (url, init) => init.method === "GET" ? real(url, init) : released.then(() => real(url, init));
    }`);
    for (const name of ["Create", "Cancel"]) await page.click(name);
    await page.waitFor(CLOSED);
    await page.evaluate("release()");
    await page.shows("#stray-failure", /^New token: .* its secret is lost/);
    await page.click("Dismiss");
  },

  async "revoking the last root token names the lockout, also if it became the last unseen"(scene) {
    const { kv, page } = scene;
    await page.shows("#tokens", /bob/);
    await page.click("Revoke ada");
    assertFalse(await page.offers("Type lockout to confirm"));
    await kv.auth.revokeToken("bob");
    await page.click("Revoke");
    await page.shows("dialog", /locks everybody out[^]*Nothing was changed/);
    for (const name of ["Cancel", "Live"]) await page.click(name);
    await page.waitFor(`!document.querySelector("#tokens").textContent.includes("bob")`);
    await page.click("Revoke ada");
    await page.fill("Type lockout to confirm", "yes");
    await assertAccessible(page);
    await page.click("Revoke");
    await page.shows("dialog", /Nothing was changed/);
    await page.click("Cancel");
    assertEquals((await kv.auth.tokens()).map(({ name }) => name), ["ada", "till"]);
  },

  async "a draft survives the revocation of the token"({ kv, token, page }) {
    const short = await kv.auth.createToken("short", { roles: ["root"] });
    await page.click("Sign out");
    await page.fill("Token", short.token);
    for (const name of ["Sign in", "Keys", "New key"]) await page.click(name);
    await page.fill("Key", "note");
    await page.fill("Value", "kept");
    await kv.auth.revokeToken("short");
    await page.shows("#sign-in", /draft is kept/);
    await page.fill("Token", token);
    for (const name of ["Sign in", "New key", "Save"]) await page.click(name);
    await page.waitFor(CLOSED);
    assertEquals((await kv.get("note"))?.value, "kept");
  },

  async "the sign-in form goes when authentication is disabled"({ kv, page }) {
    await page.click("Sign out");
    await page.shows("#sign-in", /requires a token/);
    await kv.auth.configure({ enabled: false });
    await page.shows("#key pre", /kept/);
  },

  async "taking the right tokens from its last role, or revoking its last token, needs the word"(
    scene,
  ) {
    const { kv, page } = scene;
    const { token } = await kv.auth.createToken("eve", { roles: ["admin"] });
    await kv.auth.configure({ enabled: true });
    await kv.auth.revokeToken("ada");
    await page.fill("Token", token);
    for (const name of ["Sign in", "Access", "Delete admin"]) await page.click(name);
    await page.shows("dialog", /locks everybody out/);
    for (const name of ["Cancel", "Edit admin", "tokens", "Save"]) await page.click(name);
    await page.shows("dialog", /locks everybody out[^]*Nothing was changed/);
    for (const name of ["Cancel", "Revoke eve"]) await page.click(name);
    await page.fill("Type lockout to confirm", "lockout");
    await page.click("Revoke");
    await page.shows("#sign-in", /was revoked/);
  },

  async "a revoked user does not appear signed in while the node is down"({ page }) {
    await page.evaluate(`{
      window.lostCount = 0;
      window.realFetch = fetch;
      fetch = () => Promise.reject(new TypeError(\`lost \${++lostCount}\`));
      null
    }`);
    await page.waitFor("lostCount > 1");
    await page.shows("#sign-in", /was revoked/);
    assertNotMatch(await page.textOf("header"), /eve/);
    await page.evaluate("fetch = realFetch; null");
  },
};
