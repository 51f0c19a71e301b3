// Tokens at the interfaces of a real node.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { VOUCHED } from "@raftkv/core/kv";
import { hashToken } from "../../../server/auth/tokens.ts";
import { type Route, ROUTES } from "../../../server/operations/routes.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { until } from "../../support/harness/until.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { needs } from "../../support/needs.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import { heavy } from "../../support/heavy.ts";

/** Sends a valid request about the key `secret`; returns the status, and the body of a failure. */
async function ask(url: string, route: Route, token?: string): Promise<string> {
  const { path, query, ...init } = sampleRequest(route, "secret");
  const response = await fetch(`${url}${path}?${new URLSearchParams(query)}`, {
    ...init,
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
  });
  assertEquals(response.headers.has("www-authenticate"), response.status === 401);
  return `${response.status} ${
    response.ok ? await response.body?.cancel() : await response.text()
  }`;
}

async function namesServed(
  url: string,
  token: string | undefined,
  refusal: RegExp,
): Promise<string[]> {
  const names: string[] = [];
  for (const route of ROUTES) {
    if (!refusal.test(await ask(url, route, token))) names.push(route.schema.name);
  }
  return names.sort();
}

const PUBLIC = ["health", "livez", "readyz"];

Deno.test(
  "all routes except health probes return 401 without a valid token, even for the token's stored hash",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { node, token } = await site.withTenant();
    for (
      const wrong of [undefined, "rkv_wrong", hashToken(token), VOUCHED.root, site.read("secret")]
    ) {
      assertEquals(await namesServed(node.url, wrong, /^401/), PUBLIC);
    }
    assertEquals((await namesServed(node.url, site.root, /^40[13]/)).length, ROUTES.length);
  },
);

Deno.test(
  "responses to a caller without permission do not reveal whether a key exists",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { node, root, token } = await site.withTenant();
    // One at a time: in a burst, the last ones can time out in the queue.
    const answersTo = (each?: string) =>
      Array.fromAsync(ROUTES, (route) => ask(node.url, route, each));
    const answers = async () => [await answersTo(), await answersTo(token)];
    const without = await answers();
    await root.put("secret", 1);
    assertEquals(await answers(), without);
    assertMatch(await ask(node.url, ROUTES[0]!, token), /may not read the key \\"secret\\"/);
    assertEquals((await root.get("secret"))?.version, 1);
  },
);

for (const [way, options] of [["WebSockets", {}], ["HTTP", { webSocket: false }]] as const) {
  Deno.test(`a client over ${way} can do what its role allows and gets permission_denied for the rest`, async () => {
    await using site = new InProcessCluster();
    const { node, root, token } = await site.withTenant();
    const kv = site.connect(node, { token, ...options });
    const lease = await root.lease({ ttl: 600 });
    await root.put("secret", 1, { lease });
    await kv.put("own/a", 1, { lease: await kv.lease({ ttl: 600 }) });
    assertEquals((await Array.fromAsync(kv.list({ prefix: "own/" }))).length, 1);
    const refused = [
      kv.get("secret"),
      kv.put("own", 1),
      kv.listPage({ start: "own/" }),
      kv.put("own/b", 1, { lease }),
      kv.leaseTime(lease.id),
      kv.adoptLease(lease.id),
      kv.lock("l"),
      kv.watch({ key: "secret", revision: 1 }).next(),
    ];
    assertEquals(await Promise.all(refused.map(outcomeOf)), refused.map(() => "permission_denied"));
    assertEquals(await outcomeOf(site.connect(node, options).get("own/a")), "unauthenticated");
    await root.auth.putRole("own", { read: ["raftkv/locks/l/"], write: ["raftkv/locks/l/"] });
    await using lock = await kv.lock("l");
    assert(lock.token > 0);
  });

  Deno.test(`a watch over ${way} fails without further events once its permission or token is revoked`, async () => {
    await using site = new InProcessCluster();
    const { node, root, token } = await site.withTenant();
    const kv = site.connect(node, { token, ...options });
    const ends = {
      permission_denied: () => root.auth.putRole("own", { read: ["own/other"] }),
      unauthenticated: () => root.auth.revokeToken("tenant"),
    };
    for (const [code, end] of Object.entries(ends)) {
      await root.auth.putRole("own", { read: ["own/"] });
      const { revision } = await root.put("own/a", "before");
      const events = kv.watch({ prefix: "own/", revision });
      assertEquals((await events.next()).value?.revision, revision);
      await Promise.all([end(), root.put("own/a", "after")]);
      assertEquals(await outcomeOf(events.next()), code);
    }
  });
}

Deno.test("a watch fails as unauthenticated when its token expires or the root token file changes", async () => {
  await using site = new InProcessCluster();
  const { node, root } = await site.withTenant();
  const { token } = await root.auth.createToken("short", { roles: ["own"], ttl: 1 });
  const ends = [site.connect(node, { token }), root].map((kv) =>
    outcomeOf(kv.watch({ prefix: "own/" }).next())
  );
  site.files.write("root.token", "another-root-token-than-before");
  assertEquals(await Promise.all(ends), ["unauthenticated", "unauthenticated"]);
  assertEquals(await site.connect(node, { token: site.root }).get("a"), null);
});

Deno.test("invalid token and role requests fail with the right error code and change nothing", async () => {
  await using site = new InProcessCluster();
  const { root: { auth } } = await site.withTenant();
  const state = () => Promise.all([auth.roles(), auth.tokens(), auth.status()]);
  const before = await state();
  const wrong = {
    invalid_argument: [
      () => auth.putRole("root", {}),
      () => auth.deleteRole("root"),
      () => auth.putRole("a b", {}),
      () => auth.createToken(VOUCHED.root, { roles: [] }),
      () => auth.createToken("t", { roles: [VOUCHED.member] }),
      () => auth.configure({ enabled: false }),
    ],
    invalid_body: [
      () => auth.putRole("own", { read: Array(65).fill("a") }),
      () => auth.putRole("own", { read: ["a".repeat(2_049)] }),
      () => auth.putRole("own", { read: "a" as never }),
      () => auth.putRole("own", { rights: ["all" as never] }),
      () => auth.createToken("t", { roles: [], ttl: 0 }),
      () => auth.configure({ audit: "yes" as never }),
    ],
    role_not_found: [
      () => auth.deleteRole("none"),
      () => auth.createToken("t", { roles: ["none"] }),
    ],
    token_not_found: [() => auth.revokeToken("none")],
    token_exists: [() => auth.createToken("tenant", { roles: ["root"] })],
    key_not_found: [() => auth.lastChange("none")],
  };
  for (const [code, requests] of Object.entries(wrong)) {
    for (const request of requests) assertEquals(await outcomeOf(request()), code, `${request}`);
  }
  assertEquals(await state(), before);
});

Deno.test("with auth disabled, an unknown bearer token is ignored for writes but cannot be used to enable auth", async () => {
  await using site = new InProcessCluster();
  const kv = site.connect(await site.start(), { token: "of-a-proxy", webSocket: false });
  assertEquals(await outcomeOf(kv.auth.configure({ enabled: true })), "permission_denied");
  assertEquals(await outcomeOf(kv.put("a", 1)), "ok");
});

Deno.test(
  "[system] the dashboard asks for a token and shows only the actions that the token permits",
  needs("chromium"),
  async () => {
    await using site = new InProcessCluster();
    const { node, root, token } = await site.withTenant();
    await root.put("own/a", 1);
    await using page = await BrowserPage.open(`${node.url}/`);
    await page.fill("Token", token);
    await assertAccessible(page);
    await page.click("Sign in");
    await page.shows("#nodes", /leader/);
    assertEquals(await page.offers("Add member"), false);
    assertEquals(await page.evaluate(`document.querySelector("#charts")`), null);
    for (const name of ["Keys", "own/", "a", "Edit", "Cancel"]) await page.click(name);
    await root.auth.putRole("own", { read: ["own/"], rights: ["audit"] });
    await root.auth.configure({ audit: true });
    await root.put("own/a", 2);
    await page.shows("#key", /Written by \S+ at 127\.0\.0\.1/);
    for (const name of ["Edit", "Delete", "New key"]) {
      await until(`${name} to go`, async () => !await page.offers(name));
    }
    await root.auth.revokeToken("tenant");
    await page.shows("main", /^This cluster requires a token[^]*was revoked[^]*Sign in$/);
  },
);
