// The card of the clients in the dashboard.

import { assertEquals } from "@std/assert";
import { issue } from "../../../transport/issue/x509.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { connect, resultOf } from "../../server/ws_client.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] the clients panel escapes HTML in client names, and is hidden from a token without permission",
  needs("chromium"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.tls, ...site.closed, "tls-mode": "optional" });
    const node = { url: url.replace("http:", "https:") };
    const plainUrl = url.replace("https:", "http:");
    const ca = site.read("ca.crt");
    const { auth } = site.connect(node, { tls: { ca }, token: site.root });
    await auth.putRole("shop", { read: [""], rights: ["metrics"] });
    const { token } = await auth.createToken("shop", { roles: ["shop"] });
    await using page = await BrowserPage.open(`${plainUrl}/`);
    const signIn = async (token: string) => {
      await page.fill("Token", token);
      await page.click("Sign in");
    };
    await signIn(site.root);
    const names = ["<img src=x>\u202e", ...Array.from({ length: 10 }, (_, at) => `host-${at}`)];
    for (const name of names) {
      const tls = { ca, ...issue(site.read("ca.key"), { name, hosts: [], days: 1 }) };
      await outcomeOf(site.connect(node, { tls, webSocket: false }).get("a"));
    }
    await using socket = await connect(plainUrl);
    resultOf(await socket.ask({ op: "authenticate", token }));
    resultOf(await socket.ask({ op: "watch", key: "a" }));
    await page.click("Show all");
    await page.shows("#clients", /shop\s+token\s+[\d.]+\s+\d\s+1\s/);
    await page.shows("#clients", /"<img src=x>\\u202e"\s+certificate/);
    assertEquals(await page.evaluate(`document.querySelectorAll("#clients img").length`), 0);
    await assertAccessible(page);
    await page.emulate({ width: 390, colorScheme: "dark" });
    await assertAccessible(page);

    await page.click("Sign out");
    await signIn(token);
    await page.shows("#charts", /Writes applied/);
    assertEquals(await page.evaluate(`document.querySelector("#clients")`), null);
    assertEquals(page.errors, []);
  },
);
