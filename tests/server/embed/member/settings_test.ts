// The settings of `startMember`, from options and from variables.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import type { OpenOptions } from "@raftkv/embed";
import type { MemberOptions } from "@raftkv/embed/member";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { memberConfigOf } from "../../../../server/embed/member/member_config.ts";
import { collectGivenSettings } from "../../../../server/embed/read_options.ts";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { CREDENTIALS, envOf, Members, ROOT_TOKEN, SECRET, statusOf } from "./members.ts";

type Variables = Readonly<Record<string, string>>;

const PLACE = { directory: "data", listen: "127.0.0.1:8091" };

function configOf(options: Partial<OpenOptions>, variables: Variables | null = null) {
  return memberConfigOf(collectGivenSettings(options, { variables }));
}

function refusalOf(options: Partial<OpenOptions>, variables: Variables | null = null): string {
  try {
    return `accepted: ${configOf(options, variables).host}`;
  } catch (error) {
    return (error as Error).message;
  }
}

Deno.test("a variable overrides the option of a member", () => {
  const config = configOf(
    { ...PLACE, heartbeatMs: 50, quotaBytes: "8MiB" },
    {
      RAFTKV_DATA: "other",
      RAFTKV_HEARTBEAT_MS: "60ms",
      RAFTKV_SECRET: SECRET,
      RAFTKV_ROOT_TOKEN: ROOT_TOKEN,
      RAFTKV_JOIN: "https://a.test:1",
      RAFTKV_REPLACES: "n3",
    },
  );
  const { dataDirectory, timing, quotaBytes, secret, rootToken, replaces } = config;
  assertEquals(
    [dataDirectory, timing.heartbeatMs, quotaBytes, secret, rootToken, replaces],
    ["other", 60, 8 * 2 ** 20, SECRET, ROOT_TOKEN, "n3"],
  );
});

Deno.test("each member without credentials gets its own secret and app token, but no root token", () => {
  const configs = [configOf(PLACE), configOf(PLACE)];
  const values = configs.flatMap((each) => [each.secret, each.appToken]);
  assertEquals(new Set(values).size, 4);
  assertEquals(values.map((value) => value?.length), [36, 36, 36, 36]);
  assertEquals(configs[0]!.rootToken, undefined);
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
  ];
  for (const [options, variables, message] of refusals) {
    assertEquals(refusalOf(options, variables).slice(0, message.length), message);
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
    const variables = NODE_SETTINGS.map(({ name }) => variableOf(name));
    assertEquals(variables.filter((name) => !asked.includes(name)), []);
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

Deno.test("a mistaken variable rejects startMember, and creates no directory", heavy, async () => {
  await using members = new Members();
  assertEquals(
    await members.refusal(0, { env: envOf({ RAFTKV_MEMBERS: "n1=http://a.test:1" }) }),
    "RAFTKV_MEMBERS: There is no such variable: Did you mean RAFTKV_CLUSTER?",
  );
  assertEquals(existsSync(members.directoryOf(0)), false);
});

Deno.test("an unknown option rejects startMember, and creates no directory", heavy, async () => {
  await using members = new Members();
  for (const options of [{ authToken: "x" }, { settings: { roottoken: "x" } }]) {
    assertStringIncludes(await members.refusal(0, options as object), "There is no such option");
  }
  assertEquals(existsSync(members.directoryOf(0)), false);
});

Deno.test(
  "a new member with peers needs their secret and a root token, and founds nothing",
  heavy,
  async () => {
    await using members = new Members();
    const [join, other] = [members.urlOf(1), members.urlOf(0)];
    const refusals: readonly [MemberOptions, string][] = [
      [{ join: [join] }, "secret: Not set: Give all members of a cluster the same"],
      [{ env: envOf({ RAFTKV_JOIN: join, RAFTKV_SECRET: SECRET }) }, "RAFTKV_ROOT_TOKEN: Not set"],
      [{ secret: SECRET, members: { n1: other, n2: join } }, "rootToken: Not set"],
    ];
    for (const [options, message] of refusals) {
      assertEquals((await members.refusal(0, options)).slice(0, message.length), message);
    }
    assertEquals((await (await members.start(0)).kv.members()).members.length, 1);
  },
);

Deno.test("clientTls is no option of a member", heavy, async () => {
  await using members = new Members();
  assertStringIncludes(
    await members.refusal(0, { clientTls: {} } as object),
    "clientTls: There is no such option",
  );
});

Deno.test("the app's calls outlast a change of the member's root token file", heavy, async () => {
  await using members = new Members();
  const path = members.files.write("root.token", `${ROOT_TOKEN}\n`);
  const { kv } = await members.start(0, { env: envOf({ RAFTKV_ROOT_TOKEN_FILE: path }) });
  await kv.put("a", 1);
  members.files.write("root.token", `${ROOT_TOKEN}-2\n`);
  const url = `${members.urlOf(0)}/v1/kv`;
  await until("the new token", async () => await statusOf(url, ROOT_TOKEN) === 401);
  assertEquals((await kv.put("a", 2)).version, 2);
});
