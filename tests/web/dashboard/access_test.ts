// Tokens and roles in the dashboard, and the state of the backups.

import { assertEquals, assertFalse, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";
import { ACCESS_STEPS } from "./access_steps.ts";
import { CLOSED } from "./scene.ts";

Deno.test(
  "[system] an operator can create a role and a token in the dashboard, then revoke the token and delete the role",
  needs("chromium"),
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.closed, "backup-dir": site.path("backups") });
    await using page = await BrowserPage.open(`${node.url}/`);
    const signIn = async (token: string) => {
      await page.waitFor(`document.activeElement?.name === "token"`);
      await page.fill("Token", token);
      await page.click("Sign in");
    };
    await signIn(site.root);
    await page.shows("#store", /Last good backup\s+\d+ s ago/);
    await page.shows("#store", /Backup directory\s+up to date/);
    for (const name of ["Access", "New role"]) await page.click(name);
    await page.fill("Name", "shop");
    await page.fill("Prefixes to read", 'shop/\n\ndeno/app/["users"]');
    await page.fill("Prefixes to write", "shop/*");
    for (const name of ["metrics", "Save"]) await page.click(name);
    await page.shows("dialog", /without a star/);
    await page.fill("Prefixes to write", "shop/");
    await page.click("Save");
    await page.shows("#roles", /shop\s[^]*deno\/app\/\["users", …\][^]*metrics/);
    const { auth } = site.connect(node, { token: site.root });
    const role = (await auth.roles()).find(({ name }) => name === "shop");
    assertEquals([role?.read.toSorted(), role?.write], [["deno/app/'users'/", "shop/"], ["shop/"]]);

    await page.waitFor(CLOSED);
    await page.click("Edit shop");
    await page.fill("Namespace to read and write", "deno");
    await page.click("Save");
    await page.shows("dialog", /name is reserved/);
    await page.fill("Namespace to read and write", "shop");
    await page.click("Save");
    await page.waitFor(CLOSED);
    assertEquals((await auth.roles()).find(({ name }) => name === "shop")?.write.toSorted(), [
      "deno/shop/",
      "raftkv/elections/shop%2F",
      "raftkv/locks/shop%2F",
      "shop/",
    ]);

    await page.click("New token");
    await page.fill("Name", "till");
    for (const name of ["shop", "After a time"]) await page.click(name);
    await page.fill("Time to live", "30");
    await assertAccessible(page);
    await page.click("Create");
    await page.shows("dialog", /^Created till/);
    const token = await page.evaluate<string>(`document.querySelector("dialog input").value`);
    await page.click("Close");
    await page.shows("#tokens", /till\s+shop\s+\d+ \w+ \d{4}/);
    for (const name of ["New token", "A client certificate", "shop"]) await page.click(name);
    await page.fill("Name", "web");
    await page.fill("Common name", "web.test");
    await page.click("Create");
    await page.shows("#tokens", /web\s+certificate web\.test\s+shop/);
    await page.waitFor(CLOSED);
    await page.emulate({ width: 390, colorScheme: "dark" });
    await assertAccessible(page);
    const till = site.connect(node, { token });
    await till.put("shop/a", 1);

    await page.click("Sign out");
    await signIn(token);
    await page.shows("main", /needs a token with the right "tokens"/);
    assertFalse(await page.offers("Access"));
    await page.click("Sign out");
    await signIn(site.root);
    for (const name of ["Revoke till", "Revoke"]) await page.click(name);
    await page.waitFor(CLOSED);
    assertEquals((await assertRejects(() => till.get("shop/a"), KvError)).code, "unauthenticated");
    for (const name of ["Delete shop", "Delete"]) await page.click(name);
    await page.waitFor(CLOSED);
    assertEquals((await auth.roles()).map(({ name }) => name), ["root"]);
    assertEquals(page.errors, []);
  },
);

Deno.test(
  "[system] the dashboard guards changes of roles and tokens, and survives a change of its own access",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const node = await site.start();
    const { token } = await site.connect(node).auth.createToken("ada", { roles: ["root"] });
    const kv = site.connect(node, { token });
    await kv.auth.configure({ enabled: true });
    await using page = await BrowserPage.open(`${node.url}/`);
    await page.fill("Token", token);
    for (const name of ["Sign in", "Access"]) await page.click(name);
    for (const [name, step] of Object.entries(ACCESS_STEPS)) {
      // A step begins where the one before it has ended.
      if (!await test.step(name, () => step({ kv, token, page }))) return;
    }
    assertEquals(page.errors, []);
  },
);
