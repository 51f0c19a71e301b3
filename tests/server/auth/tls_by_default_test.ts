// Beyond loopback, a node uses plain text only if it is told to, and gets a derived CA only if that locks
// nobody out.

import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { existsSync } from "@std/fs/exists";
import { deriveCa, RaftKV } from "@raftkv/embed";
import { startMember } from "@raftkv/embed/member";
import { ConfigError, loadNodeConfig, startNodeOn } from "@raftkv/server";
import { moveStoreAside } from "../../../storage/tools/replace_store.ts";
import { denoVfs } from "../../../storage/vfs/deno_vfs.ts";
import {
  type Flags,
  InProcessCluster,
  outcomeOf,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { certificateAt } from "./certificate_at.ts";
import { EXPOSED_HOST, OWN_ADDRESS } from "./exposed_host.ts";

const SECRET = "a secret that has 32 characters.";
const REMEDIES = /--tls-mode off.*--tls-mode optional.*raftkv ca/;
const FILES: Flags = { "tls-cert": "a", "tls-key": "b", "tls-ca": "c" };
const EXPOSED: Flags = { listen: "0.0.0.0:8001" };

function modeOf(flags: Flags, env: Flags = { RAFTKV_SECRET: SECRET }): string {
  return loadNodeConfig({ flags, env, file: null }).tls?.mode ?? "off";
}

Deno.test("TLS is required by default unless all addresses are on loopback", () => {
  const modes: readonly (readonly [Flags, string])[] = [
    [{}, "off"],
    [{ listen: "[::1]:8001", join: "http://localhost:8002" }, "off"],
    [EXPOSED, "required"],
    [{ advertise: "https://kv.test" }, "required"],
    [{ join: "https://127.0.0.1:1,https://10.0.0.1:1" }, "required"],
    [{ cluster: "n1=https://127.0.0.1:1,n2=https://10.0.0.2:1" }, "required"],
    [FILES, "required"],
    [{ ...FILES, join: "http://10.0.0.1:1" }, "required"],
    [{ ...EXPOSED, advertise: "http://kv.test", "tls-mode": "off" }, "off"],
    [{ ...EXPOSED, advertise: "http://kv.test", "tls-mode": "optional" }, "optional"],
    [{ ...EXPOSED, "tls-mode": "mutual", "tls-ca": "c" }, "mutual"],
  ];
  for (const [flags, mode] of modes) assertEquals(modeOf(flags), mode, JSON.stringify(flags));
});

Deno.test("an http URL stops a node that requires derived TLS, with both remedies", () => {
  const urls = {
    advertise: "http://10.0.0.1:1",
    join: "https://10.0.0.2:1,http://10.0.0.1:1",
    cluster: "n1=https://10.0.0.2:1,n2=http://10.0.0.1:1",
  };
  for (const [name, value] of Object.entries(urls)) {
    for (const mode of [{}, { "tls-mode": "required" }]) {
      const start = () => modeOf({ [name]: value, ...mode });
      const { source, message } = assertThrows(start, ConfigError, '"http://10.0.0.1:1"');
      assertEquals(source, `--${name}`);
      assertMatch(message, REMEDIES);
    }
  }
});

Deno.test("settings of TLS that contradict each other are refused", () => {
  const refusals: readonly (readonly [Flags, string])[] = [
    [{ ...FILES, "tls-mode": "off" }, "uses no certificates"],
    [{ "tls-key": "b" }, "both --tls-cert and --tls-key"],
    [{ "tls-mode": "mutual" }, "needs --tls-ca"],
    ...["", "a,", "a:8001", "https://a", "a b", "*", "a".repeat(4_097)]
      .map((hosts) => [{ "tls-hosts": hosts }, "Expected names or addresses"] as const),
  ];
  for (const [flags, text] of refusals) assertThrows(() => modeOf(flags), ConfigError, text);
  assertThrows(() => modeOf({ advertise: "https://kv.test" }, {}), ConfigError, "cluster secret");
});

/** Runs `n1`, by default as if it listened on all addresses, writes a key, and stops it. */
async function serve(site: InProcessCluster, given: Flags = {}): Promise<void> {
  const flags = {
    listen: `0.0.0.0:${site.port("n1")}`,
    data: site.path("n1"),
    "secret-file": site.path("secret"),
    "allow-unauthenticated": "localhost",
    ...given,
  };
  const config = { ...loadNodeConfig({ flags, env: {}, file: null }), isSecretRandom: true };
  const node = await startNodeOn(EXPOSED_HOST, config);
  try {
    const send = async (path: string, init = {}) =>
      await (await node.fetch(new Request(node.url + path, init))).json();
    await send("/v1/kv/a", { method: "PUT", body: '{"value":1}' });
    // A single node writes its URL to the log after each start.
    const listed = async () => JSON.stringify(await send("/cluster/members"));
    await until("its URL", async () => (await listed()).includes(`"${node.url}"`));
  } finally {
    await node.close();
  }
}

async function assertLockoutRefused(
  starting: Promise<unknown>,
  problem = "lock out",
): Promise<void> {
  assertMatch((await assertRejects(() => starting, ConfigError, problem)).message, REMEDIES);
}

Deno.test(
  "a new node beyond loopback serves only TLS for its addresses, and plain probes",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const flags = { listen: `0.0.0.0:${site.port("n1")}`, data: ":memory:", ...site.closed };
    const config = loadNodeConfig({ flags, env: { RAFTKV_SECRET: SECRET }, file: null });
    const node = await startNodeOn(EXPOSED_HOST, { ...config, isSecretRandom: true });
    await using _ = { [Symbol.asyncDispose]: () => node.close() };
    const [url, token] = [site.url("n1"), site.root];
    const tls = { ca: deriveCa(SECRET) };
    await site.connect({ url: url.replace("http", "https") }, { token, tls }).put("a", 1);
    assertEquals(await outcomeOf(site.connect({ url }, { token }).get("a")), "tls_required");
    assertEquals(await (await fetch(`${url}/readyz`)).json(), { status: "ok" });
    const certificate = await certificateAt(url.replace("http", "https"), tls.ca);
    assertStringIncludes(certificate.subjectAltName!, `IP Address:${OWN_ADDRESS}`);
  },
);

for (const past of ["plain text", "certificate files"]) {
  Deno.test(
    `a node that has served with ${past} derives a CA only when told to`,
    heavy,
    async () => {
      await using site = new InProcessCluster();
      const before = past === "plain text" ? { "tls-mode": "off" } : site.tls;
      await serve(site, before);
      await assertLockoutRefused(serve(site));
      // The refused start has changed nothing, and a restore is no way around it.
      await assertLockoutRefused(serve(site, { restore: site.path("any.backup") }));
      await assertLockoutRefused(serve(site));
      await serve(site, { "tls-mode": "optional" });
      // A downgrade from here would leave the same directory.
      await assertLockoutRefused(serve(site), "is known as");
      await serve(site, { advertise: "https://kv.test" });
      await serve(site);
      await serve(site, before);
      await assertLockoutRefused(serve(site));
    },
  );
}

Deno.test(
  "a single node that was local gets TLS when it moves beyond loopback",
  heavy,
  async () => {
    for (const port of [{}, { listen: "127.0.0.1:0" }]) {
      await using site = new InProcessCluster();
      {
        await using kv = await RaftKV.open({ directory: site.path("n1"), ...port });
        await kv.put("a", 1);
      }
      await serve(site);
      await serve(site);
    }
  },
);

Deno.test("a member whose only URL is an http one in its log needs --tls-mode", heavy, async () => {
  await using site = new InProcessCluster({ flags: { "tls-mode": "optional" } });
  const kv = site.connect(await site.startAt("n1"));
  await kv.changeMembers({ add: [{ url: "http://127.0.0.1:1", voter: false }] });
  await site.stop("n1");
  await assertLockoutRefused(serve(site), `is known as "${site.url("n1")}"`);
  await serve(site, { "tls-mode": "required" });
  await serve(site);
});

Deno.test("a short secret stops only a node that would derive from it", heavy, async () => {
  await using site = new InProcessCluster();
  Deno.writeTextFileSync(site.path("secret"), SECRET.slice(1));
  for (const mode of [{}, { "tls-mode": "optional" }]) {
    await assertRejects(() => serve(site, mode), ConfigError, "at least 32");
  }
  assertEquals(existsSync(site.path("n1")), false);
  await serve(site, site.tls);
  await serve(site, { "tls-mode": "off" });
});

Deno.test("a member refuses a random secret only if it would derive from it", heavy, async () => {
  await using site = new InProcessCluster();
  const options = { directory: site.path("n1"), listen: "127.0.0.1:0", onEvent() {} };
  for (const exposure of [{ listen: "192.0.2.1:1" }, { tlsMode: "optional" } as const]) {
    const error = await assertRejects(() => startMember({ ...options, ...exposure }), ConfigError);
    assertMatch(error.message, /^secret: Not set: .*`tlsMode: "off"`/);
  }
  const files = { tlsCert: site.path("n1.crt"), tlsKey: site.path("n1.key") };
  for (const other of [files, { advertise: "http://kv.test", tlsMode: "off" } as const]) {
    await (await startMember({ ...options, ...other })).close();
  }
});

Deno.test("the files that a restore moves aside still tell of the derived CA", heavy, async () => {
  await using site = new InProcessCluster();
  await serve(site);
  const directory = (await denoVfs.openDirectory(site.path("n1")))!;
  await moveStoreAside(directory, ".before-1");
  for (const name of await directory.list()) {
    if (!name.endsWith(".before-1")) await directory.remove(name);
  }
  for (const name of await directory.list()) {
    await directory.rename(name, name.split(".before")[0]!);
  }
  await serve(site);
});
