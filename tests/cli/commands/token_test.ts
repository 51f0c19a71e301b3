// `raftkv token revoke` asks before it locks everybody out.

import { assertEquals, assertMatch } from "@std/assert";
import { causesLockout, type TokenJson } from "@raftkv/core/api";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { type Given, raftkv } from "../fake_surroundings.ts";

/** Runs `token revoke`, and returns its exit code and its standard error in one string. */
async function revoke(line: string, given: Given): Promise<string> {
  const { code, stderr } = await raftkv(["token", "revoke", ...line.split(" ")], given);
  return `${code} ${stderr}`;
}

Deno.test("token revoke needs a confirmation only for the last token that can manage tokens", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const open = site.connect(node).auth;
  await open.createToken("early", { roles: ["root"] });
  assertEquals(await revoke("early", { env: { RAFTKV_ENDPOINTS: node.url } }), "0 ");

  const { token } = await open.createToken("ada", { roles: ["root"] });
  await open.createToken("bob", { roles: ["root"] });
  await open.putRole("shop", { read: ["shop/"] });
  await open.createToken("till", { roles: ["shop"] });
  await site.connect(node, { token }).auth.configure({ enabled: true });
  const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token };
  assertEquals(await revoke("bob", { env }), "0 ");
  assertMatch(await revoke("ada", { env }), /^2 .*locks everybody out.*Add --yes/);
  const atTerminal = (stdin: string) => revoke("ada", { env, isTerminal: true, stdin });
  assertMatch(await atTerminal("no\n"), /^1 .*locks everybody out[^]*Nothing was revoked/);
  assertEquals(await revoke("till", { env }), "0 ");
  assertMatch(await atTerminal("yes\n"), /^0 .*locks everybody out/);
});

Deno.test("token revoke counts a node's own root token only if the caller uses it", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.closed);
  const { auth } = site.connect(node, { token: site.root });
  const as = (token: string) => ({ env: { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token } });
  const { token } = await auth.createToken("ada", { roles: ["root"] });
  assertMatch(await revoke("ada", as(token)), /^2 .*unless a node has a root token/);
  assertEquals(await revoke("ada --yes", as(token)), "0 ");
  await auth.createToken("bob", { roles: ["root"] });
  assertEquals(await revoke("bob", as(site.root)), "0 ");
});

Deno.test("token revoke changes nothing if it cannot check for a lockout", async () => {
  const methods = new Set<string>();
  await using node = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ method }) => {
    methods.add(method);
    const error = {
      code: "internal",
      message: "Broken.",
      retryable: false,
      outcome: "not_applied",
    };
    return Response.json({ error }, { status: 500 });
  });
  assertMatch(await revoke(`ada --node 127.0.0.1:${node.addr.port}`, {}), /^[1-9] .*Broken/);
  assertEquals([...methods], ["GET"]);
});

Deno.test("only a manager that can still sign in tomorrow prevents a lockout", () => {
  const roles = [{ name: "root", read: [], write: [], rights: ["tokens" as const] }];
  const ada: TokenJson = { name: "ada", roles: ["root"], expires: null };
  const locksOut = (fields: Partial<TokenJson>, caller: TokenJson = ada) => {
    const bob = { ...ada, name: "bob", ...fields };
    const change = { before: { roles, tokens: [ada, bob] }, after: { roles, tokens: [bob] } };
    return causesLockout(change, {
      auth: { enabled: true, audit: false, token: caller },
      nowMs: 0,
    });
  };
  const until = (timeMs: number) => ({ expires: new Date(timeMs).toISOString() });
  assertEquals([86_400_001, 86_400_000].map((timeMs) => locksOut(until(timeMs))), [false, true]);
  const certificate = { commonName: "bob.test" };
  assertEquals([locksOut(certificate), locksOut(certificate, { ...ada, commonName: "ada.test" })], [
    true,
    false,
  ]);
});

Deno.test("role put and role del ask before they take the right from the last manager", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.closed);
  const { auth } = site.connect(node, { token: site.root });
  await auth.putRole("admin", { rights: ["tokens"] });
  const { token } = await auth.createToken("ada", { roles: ["admin"] });
  const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token };
  const lines = [
    "put admin --read a/",
    "del admin",
    "put admin --right tokens --read a/",
    "del admin --yes",
  ];
  const codes = [];
  for (const line of lines) codes.push((await raftkv(["role", ...line.split(" ")], { env })).code);
  assertEquals(codes, [2, 2, 0, 0]);
});
