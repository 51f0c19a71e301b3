// The settings of `startMember`, from options and from variables.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import type { OpenOptions } from "@raftkv/embed";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { memberConfigOf, memberUrlForApp } from "../../../../server/embed/member/member_config.ts";
import { collectGivenSettings } from "../../../../server/embed/read_options.ts";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { CREDENTIALS, envOf, Members, ROOT_TOKEN, SECRET, statusOf } from "./members.ts";

type Variables = Readonly<Record<string, string>>;

const PLACE = { directory: "data", listen: "127.0.0.1:8091" };

function configOf(options: Partial<OpenOptions>, variables: Variables | null = null) {
  const settings = collectGivenSettings(options, { variables });
  try {
    return memberConfigOf(settings, { hasClientCertificate: false });
  } catch (error) {
    throw settings.wording.ofError(error);
  }
}

function refusalOf(options: Partial<OpenOptions>, variables: Variables | null = null): string {
  try {
    return `accepted: ${configOf(options, variables).host}`;
  } catch (error) {
    return (error as Error).message;
  }
}

Deno.test("a variable overrides the option of a member", () => {
  const config = configOf({ ...PLACE, heartbeatMs: 50, quotaBytes: "8MiB" }, {
    RAFTKV_DATA: "other",
    RAFTKV_HEARTBEAT_MS: "60ms",
    RAFTKV_SECRET: SECRET,
    RAFTKV_ROOT_TOKEN: ROOT_TOKEN,
    RAFTKV_JOIN: "http://a.test:1",
    RAFTKV_REPLACES: "n3",
  });
  const { dataDirectory, timing, quotaBytes, secret, rootToken, replaces } = config;
  assertEquals(
    [dataDirectory, timing.heartbeatMs, quotaBytes, secret, rootToken, replaces],
    ["other", 60, 8 * 2 ** 20, SECRET, ROOT_TOKEN, "n3"],
  );
});

Deno.test("each member without credentials gets its own random ones", () => {
  const values = [configOf(PLACE), configOf(PLACE)].flatMap((
    each,
  ) => [each.secret, each.rootToken]);
  assertEquals(new Set(values).size, 4);
  assertEquals(values.map((value) => value?.length), [36, 36, 36, 36]);
});

Deno.test("an error in the settings of a member names the option or variable of the user", () => {
  const join = "http://a.test:1";
  const refusals: readonly [Partial<OpenOptions>, Variables | null, string][] = [
    [{ listen: "1" }, null, "directory: A member needs a data directory"],
    [{ directory: "d" }, null, "listen: A member needs an address"],
    [{ listen: "1" }, {}, "RAFTKV_DATA: A member needs a data directory"],
    [PLACE, { RAFTKV_SECRET: "short" }, "RAFTKV_SECRET: Expected at least 16 characters"],
    [{ ...PLACE, secret: "short" }, {}, "secret: Expected at least 16 characters"],
    [PLACE, { RAFTKV_ROOT_TOKEN: "" }, "RAFTKV_ROOT_TOKEN: Expected 16 to 255 ASCII characters"],
    [PLACE, { RAFTKV_JOIN: "" }, "RAFTKV_JOIN: Expected reachable URLs"],
    [{ ...PLACE, join: [join] }, null, "secret: Not set: Give all members of a cluster the same"],
    [PLACE, { RAFTKV_JOIN: join, RAFTKV_SECRET: SECRET }, "RAFTKV_ROOT_TOKEN: Not set"],
    [
      { ...PLACE, secret: SECRET, members: { n1: join, n2: `${join}2` } },
      null,
      "rootToken: Not set",
    ],
    [
      { ...PLACE, ...CREDENTIALS },
      { RAFTKV_JOIN: join, RAFTKV_LISTEN: "0.0.0.0:1" },
      "default of RAFTKV_ADVERTISE: Others cannot reach 0.0.0.0",
    ],
    [
      { ...PLACE, ...CREDENTIALS },
      { RAFTKV_ROOT_TOKEN_FILE: "f" },
      "RAFTKV_ROOT_TOKEN_FILE: `rootToken` also sets a root token",
    ],
    [
      PLACE,
      { RAFTKV_TLS_CERT: "c" },
      "RAFTKV_TLS_CERT: TLS needs both `RAFTKV_TLS_CERT` and `RAFTKV_TLS_KEY`",
    ],
    [
      { ...PLACE, tlsCert: "c", tlsKey: "k", tlsCa: "a" },
      { RAFTKV_TLS_MODE: "mutual" },
      "RAFTKV_TLS_MODE: With mutual TLS, the app needs a certificate too",
    ],
  ];
  for (const [options, variables, message] of refusals) {
    assertEquals(refusalOf(options, variables).slice(0, message.length), message);
  }
});

Deno.test("the app dials loopback for an unspecified address, and the advertised URL only with TLS", () => {
  const tls = { tlsCert: "c", tlsKey: "k" };
  const cases: readonly [Partial<OpenOptions>, url: string, endpoint: string][] = [
    [{ listen: "10.0.0.1:1" }, "https://proxy.test", "http://10.0.0.1:7"],
    [{ listen: "0.0.0.0:1" }, "http://a.test:9", "http://127.0.0.1:7"],
    [{ listen: "[::]:1" }, "http://a.test:9", "http://[::1]:7"],
    [{ listen: "0.0.0.0:1", ...tls }, "https://a.test:9", "https://a.test:9"],
    [{ listen: "0.0.0.0:1", ...tls }, "https://0.0.0.0:7", "https://127.0.0.1:7"],
    [{ listen: "10.0.0.1:1", ...tls, tlsMode: "optional" }, "http://a.test:9", "http://10.0.0.1:7"],
  ];
  for (const [options, url, endpoint] of cases) {
    assertEquals(memberUrlForApp(configOf({ ...PLACE, ...options }), { url, port: 7 }), endpoint);
  }
});

Deno.test(
  "a member reads the variable of every setting, and requires RAFTKV_ROOT_TOKEN",
  heavy,
  async () => {
    await using members = new Members();
    const asked: string[] = [];
    const get = (name: string) => {
      asked.push(name);
      return name === "RAFTKV_ROOT_TOKEN" ? ROOT_TOKEN : undefined;
    };
    await members.start(0, { env: { get } });
    assertEquals(asked, NODE_SETTINGS.map(({ name }) => variableOf(name)));
    const url = `${members.urlOf(0)}/v1/kv`;
    assertEquals([await statusOf(url), await statusOf(url, ROOT_TOKEN)], [401, 200]);
  },
);

Deno.test("an invalid variable rejects startMember, and creates no directory", heavy, async () => {
  await using members = new Members();
  const message = await members.refusal(0, { env: envOf({ RAFTKV_QUOTA_BYTES: "much" }) });
  assertStringIncludes(message, "RAFTKV_QUOTA_BYTES: Expected");
  assertEquals(existsSync(members.directoryOf(0)), false);
});

Deno.test("an unknown option rejects startMember, and creates no directory", heavy, async () => {
  await using members = new Members();
  for (const options of [{ authToken: "x" }, { settings: { roottoken: "x" } }]) {
    assertStringIncludes(await members.refusal(0, options as object), "There is no such option");
  }
  assertEquals(existsSync(members.directoryOf(0)), false);
});

Deno.test("the app follows a change of the member's root token file", heavy, async () => {
  await using members = new Members();
  const path = members.files.write("root.token", `${ROOT_TOKEN}\n`);
  const { kv } = await members.start(0, { env: envOf({ RAFTKV_ROOT_TOKEN_FILE: path }) });
  await kv.put("a", 1);
  members.files.write("root.token", `${ROOT_TOKEN}-2\n`);
  const url = `${members.urlOf(0)}/v1/kv`;
  await until("the new token", async () => await statusOf(url, ROOT_TOKEN) === 401);
  assertEquals((await kv.put("a", 2)).version, 2);
});
