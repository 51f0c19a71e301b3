// The commands about tokens, roles, the audit and certificates.

import { assert, assertEquals, assertMatch, assertNotEquals, fail } from "@std/assert";
import type { Key } from "@raftkv/core/kv";
import { spendBudget } from "../../support/probes/spent_budget.ts";
import { AuditLog } from "../../../server/auth/audit_log.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";
import { unlessWindows } from "../../support/windows.ts";

/** A prompt with variables. */
class Shell {
  readonly env: Record<string, string> = {};

  async ok(line: string): Promise<string> {
    const { code, stdout, stderr } = await raftkv(line.split(" "), this);
    assertEquals(code, 0, `${line}: ${stderr}`);
    return stdout.trim();
  }

  async fails(line: string, reason: RegExp): Promise<void> {
    const { code, stderr } = await raftkv(line.split(" "), this);
    assertMatch(`${code} ${stderr}`, reason);
  }
}

Deno.test(
  "raftkv auth enable makes tokens required, and a restored backup enforces the same tokens and roles",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const shell = new Shell();
    shell.env.RAFTKV_ENDPOINTS = (await site.start()).url;
    const root = await shell.ok("auth enable");
    await shell.fails("get a", /^1 .*needs a bearer token.*RAFTKV_TOKEN/);
    shell.env.RAFTKV_TOKEN = root;
    await shell.ok("role put shop --readwrite shop/ --read config/");
    const asShop = `--token-file ${
      site.files.write("t", await shell.ok("token create shop-1 --role shop --ttl 90d"))
    }`;
    await shell.ok(`put shop/open yes ${asShop}`);
    assertMatch(await shell.ok("token list"), /root +root +never\nshop-1 +shop +20\d\d-/);
    assertMatch(await shell.ok("role list"), /root +\* +\* .*\nshop +config\/ shop\/ +shop\/ +-/);

    await shell.ok(`snapshot save ${site.path("backup")}`);
    assert(!site.read("backup").includes(root));
    await shell.ok(
      `snapshot restore ${site.path("backup")} --data ${
        site.path("restored")
      } --id n1 --cluster n1=http://127.0.0.1:1`,
    );
    shell.env.RAFTKV_ENDPOINTS = (await site.start({ data: site.path("restored") })).url;
    assertEquals(await shell.ok(`get --raw shop/open ${asShop}`), "yes");
    await shell.fails(`put config/a 1 ${asShop}`, /may not write the key "config\/a"/);
    await shell.ok("token revoke shop-1");
    await shell.fails(`get shop/open ${asShop}`, /was revoked/);
    await shell.ok("auth disable");
    assertMatch(await shell.ok(`auth status ${asShop}`), /not required/);
  },
);

Deno.test("raftkv role put exits with 2 for a missing, empty or wildcard prefix", async () => {
  for (const flag of ["--read", "--write=", "--read a/*"]) {
    await new Shell().fails(`role put r ${flag}`, /^2 /);
  }
});

Deno.test("lock passes the fencing token in RAFTKV_TOKEN, and a nested raftkv command still authenticates", async () => {
  await using site = new InProcessCluster();
  const env = { RAFTKV_ENDPOINTS: (await site.start(site.closed)).url, RAFTKV_TOKEN: site.root };
  const { code } = await raftkv(["lock", "l", "--", "program"], {
    env,
    runProgram: async (_, { env: given }) => {
      assertMatch(given.RAFTKV_TOKEN ?? "", /^\d+$/);
      return (await raftkv(["put", "a", "1"], { env: { ...env, ...given } })).code;
    },
  });
  assertEquals(code, 0);
});

Deno.test("lock does not report success if the cluster does not confirm the release", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  await root.auth.putRole("own", { read: ["raftkv/locks/"], write: ["raftkv/locks/"] });
  const { code, stderr } = await raftkv(["lock", "l", "--ttl", "1h", "--", "program"], {
    env: { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token },
    runProgram: () => root.auth.putRole("own", { read: ["raftkv/locks/"] }).then(() => 0),
  });
  assertMatch(`${code} ${stderr}`, /^3 .*Cannot confirm that the lock l was held/);
});

Deno.test("the audit log records each change once across a restart, and contains no values or secrets", async () => {
  await using site = new InProcessCluster();
  const { node, token } = await site.withTenant();
  const shell = new Shell();
  Object.assign(shell.env, { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: site.root });
  await shell.ok("put early canary");
  await shell.ok("audit enable");
  await site.connect(node, { token }).put("own/a", "canary", { requestId: "q-1" });
  await shell.ok("token create t --role root");
  await shell.ok(`snapshot save ${site.path("backup")}`);
  await node.close();
  shell.env.RAFTKV_ENDPOINTS = (await site.start(site.closed)).url;
  assertMatch(await shell.ok("audit key own/a"), /at 20\S+Z by tenant from 127\.0\.0\.1$/);
  assertMatch(await shell.ok("audit key early"), /while the audit was off/);
  await shell.ok("del early");
  const log = await shell.ok("audit log");
  const lines = log.split("\n").map((line) => JSON.parse(line));
  assertEquals(lines.map(({ action }) => action), [
    "settings",
    "put",
    "create_token",
    "backup",
    "delete",
  ]);
  assertEquals([lines[1].token, lines[1].key, lines[1].requestId], ["tenant", "own/a", "q-1"]);
  assert(!/canary|rkv_|hash/.test(log), log);
});

Deno.test("AuditLog rotates between two files, starts a new line after a torn write, and reports a failure once", async () => {
  using files = new TemporaryDirectory();
  const errors: unknown[] = [];
  const written = async (directory: string, actions: string) => {
    const log = new AuditLog({
      host: systemHost,
      directory,
      onError: (error) => errors.push(error),
      fileBytesMax: 150,
    });
    for (const action of actions) {
      log.add({ timeMs: 0, token: "", address: "", requestId: "" }, { action });
      await log.flush();
    }
    return (await new Response(ReadableStream.from(log.read())).text()).replace(
      /^\{.*"action":"(.)".*\n/gm,
      "$1",
    );
  };
  files.write("audit.log", "torn");
  assertEquals(await written(files.path, "a"), "torn\na");
  assertEquals(await written(files.path, "bcde"), "cde");
  assertEquals([await written(`${files.path}/none`, "ab"), errors.length], ["", 1]);
});

Deno.test("AuditLog loses no lines if rotation fails while a reader is open, and rotates on a later write", async () => {
  using files = new TemporaryDirectory();
  const errors: unknown[] = [];
  const disk = { ...systemHost.disk };
  const log = new AuditLog({
    host: { ...systemHost, disk },
    directory: files.path,
    onError: (error) => errors.push(error),
    fileBytesMax: 1,
  });
  const write = (action: string) => {
    log.add({ timeMs: 0, token: "", address: "", requestId: "" }, { action });
    return log.flush();
  };
  const refuse = () => Promise.reject(new Error("Access denied"));
  await write("a");
  const reader = log.read();
  await reader.next();
  disk.rename = refuse;
  await write("b");
  await reader.return(null);
  disk.rename = systemHost.disk.rename;
  await write("c");
  const lines = Deno.readTextFileSync(`${files.path}/audit.log.1`).trimEnd().split("\n");
  assertEquals([lines.map((line) => JSON.parse(line).action), errors], [["b", "c"], []]);
  disk.rename = refuse;
  await write("d");
  assertEquals(errors.length, 1);
});

Deno.test("AuditLog yields to the event loop while writing a large command's lines, and keeps them in order", async () => {
  using files = new TemporaryDirectory();
  const log = new AuditLog({
    host: systemHost,
    directory: files.path,
    onError: (error) => fail(`${error}`),
  });
  const author = { timeMs: 0, token: "", address: "", requestId: "" };
  const deleted = Array.from({ length: 4_096 }, (_, at) => `${at}`.padEnd(256, "k") as Key);
  using spent = spendBudget();
  log.addCommand({
    index: 1,
    author,
    command: { kind: "lease_revoke", lease: 1 },
    result: { kind: "lease_revoked", lease: 1, deleted: deleted.length, revision: 2 },
    changed: { put: [], expired: [], deleted },
  });
  await systemHost.scheduler.pause();
  log.add(author, { action: "put", key: "last" });
  const lines = (await new Response(ReadableStream.from(log.read())).text()).trim().split("\n");
  assertEquals(lines.map((line) => JSON.parse(line).key), [...deleted, "last"]);
  assert(spent.questions >= 16);
});

Deno.test("raftkv certs keeps existing files, reissues with --renew, and writes nothing for invalid arguments", async (t) => {
  using files = new TemporaryDirectory();
  const shell = new Shell();
  const certs = `certs ${files.path}`;
  for (
    const wrong of [
      "n1",
      "n1=a:8001",
      "n1=https://a",
      "../x=a",
      "ca=a",
      "a=a a=b",
      "n1=10.0.0.256",
      "--days 0",
      "--renew",
    ]
  ) {
    await shell.fails(`${certs} ${wrong}`, /^2 /);
  }
  assertEquals([...Deno.readDirSync(files.path)], []);
  const read = (...names: string[]) =>
    names.map((name) => Deno.readTextFileSync(`${files.path}/${name}`));
  await shell.ok(certs);
  const [lasting, own] = [read("ca.key", "secret", "root.token"), read("n1.key")];
  assertMatch(await shell.ok(certs), /^kept/);
  await shell.fails(`${certs} n1=fd00::1`, /other hosts.*--renew/);
  await shell.ok(`${certs} n1=fd00::1 --renew`);
  assertMatch(await shell.ok(`${certs} n1=fd00::1%eth0`), /^kept/);
  assertEquals(read("ca.key", "secret", "root.token"), lasting);
  assertNotEquals(read("n1.key"), own);
  await t.step({
    ...unlessWindows("modes").step("the private key file is readable only by its owner"),
    fn: () => {
      assertEquals(Deno.statSync(`${files.path}/n1.key`).mode! & 0o077, 0);
    },
  });
});

Deno.test("raftkv certs replaces a key whose certificate is missing only with --renew", async () => {
  const shell = new Shell();
  for (const subject of ["own=localhost", "--client own"]) {
    using files = new TemporaryDirectory();
    files.write("own.key", "the only copy");
    const key = () => Deno.readTextFileSync(`${files.path}/own.key`);
    await shell.fails(`certs ${files.path} ${subject}`, /^2 .*own\.crt is missing.*--renew/);
    assertEquals([key(), [...Deno.readDirSync(files.path)].length], ["the only copy", 1]);
    await shell.ok(`certs ${files.path} ${subject} --renew`);
    assertMatch(key(), /PRIVATE KEY/);
  }
});

Deno.test("the CLI connects with a CA and a client certificate, and its errors say which one is missing", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.tls, "tls-mode": "mutual" });
  const shell = new Shell();
  shell.env.RAFTKV_ENDPOINTS = new URL(url).host;
  await shell.fails("put a 1", /use https/);
  shell.env.RAFTKV_CACERT = site.path("ca.crt");
  await shell.fails("put a 1", /use --client-cert and --client-key/);
  await shell.ok(
    `put a 1 --client-cert ${site.path("client.crt")} --client-key ${site.path("client.key")}`,
  );
});
