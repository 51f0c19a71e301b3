// The errors and events of an embedded node name options, at its start and later.

import { assertEquals, assertNotMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { globSync } from "node:fs";
import { KvError } from "@raftkv/client";
import type { NodeId } from "@raftkv/core/raft";
import { RaftKV } from "@raftkv/embed";
import { ConfigError, NODE_SETTINGS } from "@raftkv/server";
import { SettingNames } from "../../../server/config/setting_names.ts";
import { SECRET_SETTING_IDS } from "@raftkv/core/api/variables";
import { explainFence } from "../../../server/membership/stop_errors.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { withMissingPermission } from "../../../server/embed/error_messages.ts";

Deno.test("a fenced embedded node's advice names options instead of flags, but keeps the raftkv recover command", () => {
  const self = { id: "n1" as NodeId, url: "http://a.test:1", names: new SettingNames("options") };
  const [lost = "", ...others] =
    (["other_directory", "restored", "other_cluster", "removed"] as const)
      .map((kind) => explainFence({ kind, witness: "n2" as NodeId }, self));
  assertStringIncludes(
    lost,
    '`{ join: ["URL"], replaces: "n1", advertise: "http://a.test:1" }`. If',
  );
  assertStringIncludes(lost, "raftkv recover --force-new-cluster");
  for (const advice of others) assertNotMatch(advice, /--/);
  assertStringIncludes(others.join(), "with `heal: true`, an empty directory");
});

Deno.test("a startup error of RaftKV.open names the option in its message, source and stack", async () => {
  using directory = new TemporaryDirectory();
  const open = () =>
    RaftKV.open({
      directory: ":memory:",
      settings: { rootTokenFile: `${directory.path}/missing` },
    });
  const error = await assertRejects(open, ConfigError, "settings.rootTokenFile: Cannot read");
  assertEquals(error.source, "settings.rootTokenFile");
  assertStringIncludes(error.stack ?? "", error.message);
  const portless = { directory: directory.path, join: ["http://127.0.0.1:1"] };
  await assertRejects(() => RaftKV.open(portless), TypeError, "Give `listen`");
});

Deno.test("an embedded quota_exceeded error names the quotaBytes option", async () => {
  await using kv = await RaftKV.open({
    directory: ":memory:",
    quotaBytes: "1MiB",
    timeoutMs: 60_000,
  });
  const fill = async () => {
    for (let at = 0; at < 10; at++) await kv.put(`${at}`, "x".repeat(500_000));
  };
  assertEquals(
    (await assertRejects(fill, KvError, "`RAFTKV_QUOTA_BYTES`, or the option `quotaBytes`")).code,
    "quota_exceeded",
  );
});

Deno.test("each style has its own words for a setting, a value and a start", () => {
  const wordsOf = (names: SettingNames) => [
    names.of("data"),
    names.of("secret"),
    names.of("heal", true),
    names.startWith({ join: ["URL"], replaces: "n1" }),
  ];
  assertEquals(wordsOf(new SettingNames("flags")), [
    "--data",
    "RAFTKV_SECRET",
    "--heal on",
    "raftkv serve --join URL --replaces n1",
  ]);
  assertEquals(wordsOf(new SettingNames("options", new Map([["secret", "settings.secret"]]))), [
    "`directory`",
    "`settings.secret`",
    "`heal: true`",
    '`{ join: ["URL"], replaces: "n1" }`',
  ]);
  assertEquals(wordsOf(new SettingNames("variables")), [
    "`RAFTKV_DATA`",
    "`RAFTKV_SECRET`",
    "`RAFTKV_HEAL=on`",
    "`RAFTKV_JOIN=URL RAFTKV_REPLACES=n1`",
  ]);
  const secrets = NODE_SETTINGS.filter(({ isSecret }) => isSecret).map(({ name }) => name);
  assertEquals(SECRET_SETTING_IDS, secrets);
});

Deno.test("a setting with its value is named as the program has given it", () => {
  const names = new SettingNames("variables", new Map([["tls-mode", "tlsMode"]]));
  assertEquals(names.of("tls-mode", "off"), '`tlsMode: "off"`');
});

Deno.test("an error about a missing permission gives Deno's reason once", () => {
  const cause = new Deno.errors.NotCapable("Requires read access");
  for (const text of ["Cannot read", "Cannot read: Requires read access. Correct it"]) {
    const error = new Error(text, { cause });
    withMissingPermission(error);
    assertEquals(error.message.split(cause.message).length, 2);
  }
});

Deno.test("a program's own text stays as it is in an error, even if it looks like a flag", async () => {
  using directory = new TemporaryDirectory();
  const secretFile = `${directory.path}/my --data`;
  const open = () => RaftKV.open({ directory: ":memory:", secretFile });
  await assertRejects(open, ConfigError, "my --data");
});

Deno.test("no message of a node's start or log has the flag of a setting in its text", () => {
  const folders = "{auth,backups,config,embed,host,log,membership,monitor,node}";
  const flag = new RegExp(`--(?:${NODE_SETTINGS.map(({ name }) => name).join("|")})\\b`);
  // Comments and the help may name flags.
  const exempt = /^\s*(?:\/[/*]|\*|meaning:)|describeFlagEnvAndOption/;
  const lines = globSync(`server/${folders}/**/*.ts`, { cwd: CHECKOUT })
    .flatMap((path) => Deno.readTextFileSync(`${CHECKOUT}/${path}`).split("\n"));
  assertEquals(lines.filter((line) => flag.test(line) && !exempt.test(line)), []);
  assertEquals(lines.some((line) => flag.test(line)), true);
});
