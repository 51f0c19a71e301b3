// The options of an embedded node: their values, their spellings and their mistakes.

import { ConfigError, loadNodeConfig, NODE_SETTINGS } from "@raftkv/server";
import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { defineStateMachine, type OpenOptions, RaftKV } from "@raftkv/embed";
import { optionNameOfSetting } from "../../../server/embed/option_names.ts";
import { nodeSetupFromOptions } from "../../../server/embed/read_options.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";
import { valuesOf } from "../../../server/embed/shared_nodes.ts";

const TOKEN = "a-token-with-all-rights";
const SECRET = "a secret of the members";
const BACKUP_KEY = "the-backup-key-0123456789abcdefghij";

type SettingOption = Exclude<
  keyof OpenOptions,
  "appProtectsApi" | "token" | "timeoutMs" | "onError" | "onEvent" | "settings"
>;

/** A value of each option, and the text of its flag. The compiler asks for a row for a new option. */
const SAMPLES: { readonly [Name in SettingOption]: readonly [OpenOptions[Name], string] } = {
  directory: ["/srv/data", "/srv/data"],
  listen: ["127.0.0.1:9", "127.0.0.1:9"],
  advertise: ["https://a.test", "https://a.test"],
  id: ["a", "a"],
  members: [{ n1: "https://a.test", n2: "https://b.test" }, "n1=https://a.test,n2=https://b.test"],
  join: [["https://a.test", "https://b.test"], "https://a.test,https://b.test"],
  replaces: ["n2", "n2"],
  heal: [true, "on"],
  secret: [SECRET, SECRET],
  secretFile: ["secret", "secret"],
  rootToken: [TOKEN, TOKEN],
  rootTokenFile: ["token", "token"],
  allowUnauthenticated: [["a.test", "b"], "a.test,b"],
  tlsCert: ["other.crt", "other.crt"],
  tlsKey: ["other.key", "other.key"],
  tlsCa: ["other-ca.crt", "other-ca.crt"],
  tlsMode: ["mutual", "mutual"],
  tlsHosts: [["kv.test", "10.0.0.9"], "kv.test,10.0.0.9"],
  corsOrigin: [["https://a.test", "*"], "https://a.test,*"],
  heartbeatMs: [50, "50"],
  electionTimeoutMsMin: [500, "500"],
  electionTimeoutMsMax: [5_000, "5000"],
  leaseDriftMs: [10, "10"],
  backupDir: ["/srv/other", "/srv/other"],
  backupUrl: ["s3://bucket/other", "s3://bucket/other"],
  backupEndpoint: ["https://s3.test", "https://s3.test"],
  backupRegion: ["auto", "auto"],
  backupKey: [BACKUP_KEY, BACKUP_KEY],
  backupKeyFile: ["key", "key"],
  backupAccessKeyId: ["id", "id"],
  backupAccessKeyIdFile: ["id", "id"],
  backupSecretAccessKey: ["secret", "secret"],
  backupSecretAccessKeyFile: ["secret", "secret"],
  backupSessionToken: ["token", "token"],
  backupSessionTokenFile: ["token", "token"],
  restore: ["5e1f09c3a7d24b68@2027-01-04T09:30:00Z", "5e1f09c3a7d24b68@2027-01-04T09:30:00Z"],
  backupIntervalMs: [2_000, "2000"],
  backupKeep: [2, "2"],
  memoryBytes: ["2GiB", "2147483648"],
  quotaBytes: [2 ** 26, "64MiB"],
  historyMsMax: [60_000, "60000"],
  historyRevisionsMax: [5, "5"],
  historyBytesMax: ["1KiB", "1024"],
  snapshotLogBytesMin: [5_242_880, "5MiB"],
  clusterVersionMax: [11, "11"],
  connectionsMax: [5, "5"],
  headerBytesMax: [20_480, "20KiB"],
  headersMsMax: [5, "5"],
  requestMsMax: [5, "5"],
  answerMsMax: [5, "5"],
  idleMsMax: [5, "5"],
  closeMsMax: [5, "5"],
  etcdTxnOpsMax: [256, "256"],
  etcdRequestBytesMax: ["2MiB", "2097152"],
  etcdOpenMemberList: [true, "on"],
  etcdUnaskedProgress: [true, "on"],
  logLevel: ["debug", "debug"],
};

const IN_MEMORY = { directory: ":memory:" };
const MACHINE = defineStateMachine({
  initial: () => 0,
  apply: (state) => ({ state, result: null }),
  query: (state) => state,
});
/** The functions that open a node, as a program without types calls them. */
const OPENERS: readonly ((options?: unknown) => Promise<unknown>)[] = [
  (options) => RaftKV.open(options as OpenOptions),
  (options) => RaftKV.openKv(options as OpenOptions),
  (options) => RaftKV.openMachine(MACHINE, options as OpenOptions),
];

function refusalOf(options: object): string {
  const read = () => nodeSetupFromOptions({ ...IN_MEMORY, ...options });
  const { message, source } = assertThrows(read, ConfigError);
  assert(message.startsWith(`${source}: `), message);
  return message;
}

Deno.test("node settings and typed OpenOptions fields correspond one to one", () => {
  assertEquals(Object.keys(SAMPLES).toSorted(), NODE_SETTINGS.map(optionNameOfSetting).toSorted());
});

Deno.test(
  "each option gives the same config as its flag, whether passed directly or in settings in kebab or camel case",
  heavy,
  () => {
    using directory = new TemporaryDirectory();
    const secretFile = directory.write("secret", BACKUP_KEY);
    const base = {
      data: "/srv/base",
      "backup-url": "s3://bucket/base",
      "backup-key-file": secretFile,
      "backup-access-key-id-file": secretFile,
      "backup-secret-access-key-file": secretFile,
      "backup-dir": "/srv/backups",
      "tls-cert": "n1.crt",
      "tls-key": "n1.key",
      "tls-ca": "ca.crt",
    };
    // The next tests give those that are no flags, and the file of the cluster secret.
    const flagged = NODE_SETTINGS.filter(({ name, isSecret }) =>
      !isSecret && name !== "secret-file"
    );
    for (const setting of flagged) {
      const { name } = setting;
      const option = optionNameOfSetting(setting) as SettingOption;
      const [value, text] = /^backup-.*-file$/.test(name)
        ? [directory.write(name, BACKUP_KEY), `${directory.path}/${name}`]
        : SAMPLES[option];
      const needed = name === "replaces" ? { ...base, join: "https://a.test" } : base;
      const expected = loadNodeConfig({ flags: { ...needed, [name]: text }, env: {}, file: null });
      const others = Object.fromEntries(Object.entries(needed).filter(([each]) => each !== name));
      const field = name.replace(/-([a-z])/g, (_, letter) => letter.toUpperCase());
      for (
        const options of [
          { [option]: value, settings: others },
          { settings: { ...others, [name]: text } },
          { settings: { ...others, [field]: text } },
          { [option]: value, settings: { ...others, [name]: text } },
        ]
      ) {
        assertEquals(valuesOf(nodeSetupFromOptions(options).config), valuesOf(expected), name);
      }
    }
  },
);

Deno.test("the secrets of a bucket can be given as options", () => {
  const { config } = nodeSetupFromOptions({
    ...IN_MEMORY,
    backupUrl: "s3://bucket",
    backupKey: BACKUP_KEY,
    backupAccessKeyId: "id",
    backupSecretAccessKey: "secret",
    backupSessionToken: "token",
  });
  const { key, accessKeyId, secretAccessKey, sessionToken } = config.backups!.bucket!;
  assertEquals(
    [key, accessKeyId, secretAccessKey, sessionToken],
    [BACKUP_KEY, "id", "secret", "token"],
  );
});

Deno.test("the cluster secret can be given as secret, settings.secret or secretFile", () => {
  using directory = new TemporaryDirectory();
  const secretFile = `${directory.path}/secret`;
  Deno.writeTextFileSync(secretFile, SECRET);
  for (const options of [{ secret: SECRET }, { settings: { secret: SECRET } }, { secretFile }]) {
    assertEquals(nodeSetupFromOptions({ ...IN_MEMORY, ...options }).config.secret, SECRET);
  }
});

Deno.test(
  "rootToken or rootTokenFile makes the embedded node reject clients without the token",
  heavy,
  async () => {
    using directory = new TemporaryDirectory();
    const rootTokenFile = `${directory.path}/token`;
    Deno.writeTextFileSync(rootTokenFile, TOKEN);
    for (const options of [{ rootToken: TOKEN }, { settings: { rootTokenFile }, token: TOKEN }]) {
      await using kv = await RaftKV.open({
        ...IN_MEMORY,
        ...options,
        listen: "127.0.0.1:0",
        timeoutMs: 60_000,
      });
      await kv.put("name", "own");
      await using stranger = connect({ endpoints: [kv.node.url], timeoutMs: 60_000 });
      assertEquals(
        (await assertRejects(() => stranger.get("name"), KvError)).code,
        "unauthenticated",
      );
      await using root = connect({ endpoints: [kv.node.url], token: TOKEN, timeoutMs: 60_000 });
      assertEquals((await root.get("name"))?.value, "own");
    }
  },
);

Deno.test("heal: false and an empty corsOrigin list give the default configuration", () => {
  assertEquals(
    nodeSetupFromOptions({ ...IN_MEMORY, heal: false, corsOrigin: [] }).config,
    nodeSetupFromOptions(IN_MEMORY).config,
  );
});

Deno.test("settings.data is the directory, and settings.listen opens a port", () => {
  const { config, opensPort } = nodeSetupFromOptions({
    settings: { data: "kept", listen: "127.0.0.1:0" },
  });
  assertEquals([config.dataDirectory, opensPort], ["kept", true]);
});

Deno.test("RaftKV.open, openKv and openMachine throw a TypeError for a path instead of an options object", async () => {
  for (const path of ["./data", new URL("file:///data"), ["./data"], null]) {
    for (const open of OPENERS) await assertRejects(() => open(path), TypeError, "{ directory: ");
    assertThrows(() => nodeSetupFromOptions({ settings: path } as object), TypeError, "`settings`");
  }
});

Deno.test("a ConfigError names the option as the caller spelled it and does not reveal secrets", () => {
  const members = { n1: "http://a.test", n2: "http://b.test" };
  const undefinedReason =
    "It is undefined: Give a value, or leave the option out to run without it";
  const refusals: readonly (readonly [object, string])[] = [
    [{ members }, 'directory: A member of a cluster needs a directory, not ":memory:"'],
    [{ members, id: "n3" }, 'members: The list does not include this node: "n3"'],
    [
      { members: { n1: "a.test" } },
      'members: Expected distinct reachable URLs by valid ids, as in { n1: "https://10.0.0.1:8001" }: { n1: "a.test" }',
    ],
    [
      { join: [] },
      'join: Expected one or more reachable URLs, as in ["https://10.0.0.1:8001"]: []',
    ],
    [
      { directory: "d", members, settings: { join: "http://a.test" } },
      "members: Use either `members` to create a cluster or `settings.join` to join one",
    ],
    [{ secret: "short" }, "secret: Expected at least 16 characters"],
    [{ secret: SECRET, secretFile: "f" }, "secretFile: `secret` also sets a secret"],
    [
      { listen: "0.0.0.0:0" },
      "listen: Other machines can reach 0.0.0.0, which needs a cluster secret (`secret` or `secretFile`)",
    ],
    [{ rootToken: "short" }, "rootToken: Expected 16 to 255 ASCII characters without spaces"],
    [{ rootToken: TOKEN, rootTokenFile: "f" }, "rootTokenFile: `rootToken` also sets a root token"],
    [{ rootToken: undefined }, `rootToken: ${undefinedReason}`],
    [{ tlsCert: undefined, tlsKey: undefined }, `tlsCert: ${undefinedReason}`],
    [{ tlsCert: "n1.crt" }, "tlsCert: TLS needs both `tlsCert` and `tlsKey`"],
    [{ tlsCert: true }, "tlsCert: Expected a path: true"],
    [{ settings: { heal: "yes" } }, 'settings.heal: Expected true or false: "yes"'],
    [
      { settings: { "backup-keep": 1.5 } },
      'settings["backup-keep"]: Expected a whole number from 1 to 10000: 1.5',
    ],
    [
      { heartbeatMs: 500 },
      "default of electionTimeoutMsMin: The timeout must be at least three heartbeats of 500 ms: 1000",
    ],
    [
      { directory: "--id", backupDir: "--id/b" },
      'backupDir: Backups would be lost with the data: Choose a directory outside "--id"',
    ],
    [
      { directory: "a", settings: { data: "b" } },
      "settings.data: `directory` sets another value: Give only one",
    ],
    [
      { settings: { "heartbeat-ms": 50, heartbeatMs: 60 } },
      'settings.heartbeatMs: `settings["heartbeat-ms"]` sets another value: Give only one',
    ],
  ];
  for (const [options, message] of refusals) assertEquals(refusalOf(options), message);
});

Deno.test("RaftKV.open, openKv and openMachine require a directory, and name both remedies", async () => {
  const message =
    'directory: Not set: Give a path, such as "./data", or ":memory:" for a store that keeps nothing';
  for (const open of OPENERS) {
    for (const options of [undefined, {}, { directory: undefined }, { settings: { id: "a" } }]) {
      await assertRejects(() => open(options), ConfigError, message);
    }
    await assertRejects(() => open({ directory: "" }), ConfigError, "directory: Expected");
  }
});

Deno.test("RaftKV.open, openKv and openMachine refuse an unknown option before they create the directory", async () => {
  using parent = new TemporaryDirectory();
  const directory = `${parent.path}/data`;
  for (const open of OPENERS) {
    for (
      const name of ["roottoken", "root_token", "tls", "tlsCertificate", "authToken", "colour"]
    ) {
      for (const unknown of [{ [name]: TOKEN }, { [name]: undefined }]) {
        for (const options of [{ directory, ...unknown }, { directory, settings: unknown }]) {
          const error = await assertRejects(() => open(options), ConfigError);
          assert(error.message.includes(`${name}: There is no such option`), error.message);
          assert(!error.message.includes(TOKEN), error.message);
        }
      }
    }
  }
  assertEquals([...Deno.readDirSync(parent.path)], []);
});

Deno.test("the types require a directory, and know the names in settings", async () => {
  // @ts-expect-error The directory is missing.
  await assertRejects(() => RaftKV.open({}), ConfigError);
  // @ts-expect-error The options are missing.
  await assertRejects(() => RaftKV.openKv(), ConfigError);
  // @ts-expect-error The name is misspelled.
  const misspelled: OpenOptions = { ...IN_MEMORY, settings: { roottoken: TOKEN } };
  await assertRejects(() => RaftKV.open(misspelled), ConfigError);
});

Deno.test("the error for an unknown option suggests the closest valid one", () => {
  const unknown = "There is no such option";
  assertEquals(refusalOf({ colour: 1 }), `colour: ${unknown}: Correct its name, or remove it`);
  assertEquals(
    refusalOf({ settings: { "root-token-flie": "f" } }),
    `settings["root-token-flie"]: ${unknown}: Did you mean the option \`rootTokenFile\`?`,
  );
  const nearest = {
    data: "directory",
    dataDir: "directory",
    dir: "directory",
    path: "directory",
    cluster: "members",
    "heartbeat-ms": "heartbeatMs",
    RAFTKV_SECRET: "secret",
    quota: "quotaBytes",
    onevent: "onEvent",
  };
  for (const [name, option] of Object.entries(nearest)) {
    const message = `${name}: ${unknown}: Did you mean the option \`${option}\`?`;
    assertEquals(refusalOf({ [name]: "x" }), message);
  }
});

Deno.test("a lone store that listens without authentication refuses `token`", heavy, async () => {
  using directory = new TemporaryDirectory();
  const options = { directory: directory.path, listen: "127.0.0.1:0", timeoutMs: 60_000 };
  for (const open of [RaftKV.open, RaftKV.openKv]) {
    for (const token of [TOKEN, () => TOKEN]) {
      const opening = async () => await (await open({ ...options, token })).close();
      const { source } = await assertRejects(opening, ConfigError, "Set `rootToken`");
      assertEquals(source, "token");
    }
  }
  await (await RaftKV.open({ directory: directory.path, token: TOKEN })).close();

  const first = await RaftKV.open({ ...options, rootToken: TOKEN });
  const { token } = await first.auth.createToken("app", { roles: ["root"] });
  await first.close();
  await using protectedByItsData = await RaftKV.open({ ...options, token });
  await protectedByItsData.put("a", 1);
});

Deno.test(
  "a member of a cluster takes `token` before authentication is enabled",
  heavy,
  async () => {
    using directory = new TemporaryDirectory();
    const options = { listen: "127.0.0.1:0", secret: SECRET, timeoutMs: 60_000 };
    await using first = await RaftKV.open({ ...options, directory: `${directory.path}/first` });
    await using second = await RaftKV.open({
      ...options,
      directory: `${directory.path}/second`,
      join: [first.node.url],
      token: TOKEN,
    });
    await second.put("a", 1);
  },
);
