import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import {
  loadNodeConfig,
  NODE_SETTINGS,
  type NodeConfig,
  snapshotLogBytesMinOf,
} from "../../../server/config/config.ts";
import {
  ConfigError,
  type ConfigSources,
  fieldOf,
  variableOf,
} from "../../../server/config/config_sources.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

interface Given {
  readonly flags?: ConfigSources["flags"];
  readonly env?: ConfigSources["env"];
  readonly file?: unknown;
}

function load({ flags = {}, env = {}, file }: Given): NodeConfig {
  // The tests of TLS are in ../auth/tls_by_default_test.ts.
  const given = JSON.stringify([flags, env, file]);
  const plain = /http:/.test(given) ? { RAFTKV_TLS_MODE: "off" } : {};
  const text = typeof file === "string" ? file : JSON.stringify(file);
  return loadNodeConfig({
    flags,
    env: { ...plain, ...env },
    file: file === undefined ? null : { path: "node.json", text },
  });
}

function assertRefused(given: Given, source: string): void {
  const error = assertThrows(() => load(given), ConfigError);
  assertEquals(error.source, source, error.message);
  assert(error.message.startsWith(`${source}: `), error.message);
}

/** Returns the flags that a bucket needs besides one setting. */
function bucketFlagsWithout(name: string, keyFile: string): ConfigSources["flags"] {
  const files = Object.fromEntries(BUCKET_SECRETS.map((each) => [`${each}-file`, keyFile]));
  return { "backup-url": "s3://z", ...files, [name]: undefined, [`${name}-file`]: undefined };
}

const SECRET = "correct horse battery";
const BACKUP_KEY = "the-backup-key-0123456789abcdefghij";
const BUCKET_SECRETS = ["key", "access-key-id", "secret-access-key", "session-token"]
  .map((name) => `backup-${name}`);
const CLUSTER = "n1=http://10.0.0.1:8001,n2=http://10.0.0.2:8001,n3=http://10.0.0.3:8001";

Deno.test("the default configuration is a single node that listens on 127.0.0.1:8001", () => {
  assertEquals(load({}), {
    names: FLAG_NAMES,
    id: null,
    host: "127.0.0.1",
    port: 8001,
    url: null,
    isAdvertised: false,
    dataDirectory: "data/n1",
    members: [],
    join: [],
    replaces: null,
    secret: null,
    timing: { heartbeatMs: 100, electionTimeoutMsMin: 1_000, electionTimeoutMsMax: 2_000 },
    limits: LISTENER_LIMITS,
    corsOrigins: [],
    etcdTxnOpsMax: 128,
    etcdRequestBytesMax: 1_572_864,
    etcdOpenMemberList: false,
    etcdUnaskedProgress: false,
  } as unknown);
});

Deno.test("a node takes its own URL from its entry in --cluster", () => {
  const config = load({ flags: { id: "n2", cluster: CLUSTER, data: "/var/lib/raftkv" } });
  assertEquals(config.url, "http://10.0.0.2:8001");
  assertEquals(config.members.map(({ id }) => `${id}`), ["n1", "n2", "n3"]);
  assertEquals(config.dataDirectory, "/var/lib/raftkv");
});

Deno.test("for every setting, flags override environment variables, which override the config file", () => {
  using files = new TemporaryDirectory();
  const keyFiles = ["k1", "k2", "k3"].map((name) => files.write(name, BACKUP_KEY));
  const values: Readonly<Record<string, readonly [string, string, string]>> = {
    id: ["a", "b", "c"],
    listen: ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"],
    advertise: ["http://a.test", "http://b.test", "http://c.test"],
    data: ["a", "b", "c"],
    cluster: ["n1=http://a.test", "n1=http://b.test", "n1=http://c.test"],
    join: ["http://a.test", "http://b.test", "http://c.test"],
    replaces: ["a", "b", "c"],
    heal: ["on", "off", "on"],
    secret: ["not a flag", `${SECRET} 2`, `${SECRET} 3`],
    "secret-file": [
      files.write("a", `${SECRET} 1`),
      files.write("b", `${SECRET} 2`),
      files.write("c", `${SECRET} 3`),
    ],
    "root-token": ["not a flag", "the-second-root-token", "the-third-root-token"],
    "root-token-file": ["a", "b", "c"],
    "allow-unauthenticated": ["*", "b.test", "c.test,d"],
    "tls-cert": ["a", "b", "c"],
    "tls-key": ["a", "b", "c"],
    "tls-ca": ["a", "b", "c"],
    "tls-mode": ["optional", "mutual", "required"],
    "tls-hosts": ["a", "b", "c,d"],
    "log-level": ["debug", "warn", "error"],
    "heartbeat-ms": ["1", "2", "3"],
    "election-timeout-ms-min": ["1001", "1002", "1003"],
    "election-timeout-ms-max": ["5001", "5002", "5003"],
    "lease-drift-ms": ["1", "2", "3"],
    "snapshot-log-bytes-min": ["1", "2", "3"],
    "cluster-version-max": ["11", "11", "11"],
    "backup-dir": ["a", "b", "c"],
    "backup-url": ["s3://a", "s3://b", "s3://c"],
    "backup-endpoint": ["http://a.test", "http://b.test", "http://c.test"],
    "backup-region": ["a", "b", "c"],
    ...Object.fromEntries(BUCKET_SECRETS.flatMap((name) => [
      [name, ["not a flag", `${BACKUP_KEY}2`, `${BACKUP_KEY}3`]],
      [`${name}-file`, keyFiles],
    ])),
    restore: ["a.backup", "b.backup", "c.backup"],
    "backup-interval-ms": ["1001", "1002", "1003"],
    "backup-keep": ["1", "2", "3"],
    "memory-bytes": ["2000001", "2000002", "2000003"],
    "quota-bytes": ["2000001", "2000002", "2000003"],
    "history-ms-max": ["60001", "60002", "60003"],
    "history-revisions-max": ["1", "2", "3"],
    "history-bytes-max": ["1", "2", "3"],
    "etcd-txn-ops-max": ["1", "2", "3"],
    "etcd-request-bytes-max": ["100001", "100002", "100003"],
    "etcd-open-member-list": ["on", "off", "on"],
    "etcd-unasked-progress": ["on", "off", "on"],
    "connections-max": ["1", "2", "3"],
    "header-bytes-max": ["20001", "20002", "20003"],
    "headers-ms-max": ["1", "2", "3"],
    "request-ms-max": ["1", "2", "3"],
    "answer-ms-max": ["1", "2", "3"],
    "idle-ms-max": ["1", "2", "3"],
    "close-ms-max": ["1", "2", "3"],
    "cors-origin": ["*", "https://b.test", "https://c.test,http://localhost:3"],
  };
  assertEquals(Object.keys(values).sort(), NODE_SETTINGS.map(({ name }) => name).sort());
  for (const [name, [flag, variable, field]] of Object.entries(values)) {
    const isSecret = ["secret", "root-token", ...BUCKET_SECRETS].includes(name);
    const all = {
      flags: isSecret ? {} : { [name]: flag },
      env: { [variableOf(name)]: variable },
      file: { [fieldOf(name)]: field },
    };
    const two = { ...all, flags: {} };
    const one = { ...two, env: {} };
    // Nobody is replaced by a node that joins nobody.
    const rest = name === "replaces"
      ? { join: "http://a.test" }
      : name.startsWith("backup-") && name !== "backup-dir"
      ? bucketFlagsWithout(name, keyFiles[0]!)
      : name === "tls-hosts"
      ? { "tls-mode": "required", "secret-file": keyFiles[0] }
      : name.startsWith("tls-")
      ? { "tls-cert": "x", "tls-key": "x", "tls-ca": "x", [name]: undefined }
      : {};
    const show = ({ flags, ...given }: Given) =>
      JSON.stringify(load({ ...given, flags: { ...rest, ...flags } }));
    const shown = [all, two, one].map(show);
    const alone = [
      { flags: all.flags, env: isSecret ? all.env : {} },
      { env: all.env },
      { file: all.file },
    ].map(show);
    assertEquals(shown, alone, name);
    assertEquals(
      new Set([...shown, /^(?:tls|backup)-/.test(name) ? JSON.stringify(load({})) : show({})]).size,
      ["heal", "etcd-open-member-list", "etcd-unasked-progress", "cluster-version-max"].includes(
          name,
        )
        ? 2
        : isSecret
        ? 3
        : 4,
    );
  }
});

Deno.test("--cluster-version-max below 11 is refused with the remedy, from a flag or a variable", () => {
  for (
    const given of [
      { flags: { "cluster-version-max": "10" } },
      { env: { RAFTKV_CLUSTER_VERSION_MAX: "2" } },
    ]
  ) assertThrows(() => load(given), ConfigError, "take a backup and remove the setting");
});

Deno.test("--backup-dir is rejected if it is inside the data directory", () => {
  for (const directory of ["d", "./d/backups"]) {
    assertRefused({ flags: { data: "d", "backup-dir": directory } }, "--backup-dir");
  }
  assertEquals(load({ flags: { data: "d", "backup-dir": "d2" } }).backups?.directory, "d2");
});

Deno.test("the cluster secret is read from RAFTKV_SECRET but never from a command-line flag", () => {
  assertEquals(load({ flags: { secret: SECRET } }).secret, null);
  assertEquals(load({ env: { RAFTKV_SECRET: SECRET } }).secret, SECRET);
});

Deno.test("--secret-file reads the secret from a file and strips only a trailing newline", () => {
  using files = new TemporaryDirectory();
  const listen = "0.0.0.0:8001";
  for (const end of ["", "\n", "\r\n"]) {
    const path = files.write("secret", `${SECRET}${end}`);
    assertEquals(load({ flags: { listen, "secret-file": path } }).secret, SECRET);
    assertEquals(load({ flags: { listen }, env: { RAFTKV_SECRET_FILE: path } }).secret, SECRET);
    assertEquals(load({ flags: { listen }, file: { secretFile: path } }).secret, SECRET);
  }
  assertEquals(
    load({ flags: { "secret-file": files.write("secret", ` ${SECRET} `) } }).secret,
    ` ${SECRET} `,
  );
});

Deno.test("a secret file that is missing, too short or combined with RAFTKV_SECRET is rejected without showing the secret", () => {
  using files = new TemporaryDirectory();
  const refusalOf = (path: string, env: ConfigSources["env"] = {}) =>
    assertThrows(() => load({ env: { RAFTKV_SECRET_FILE: path, ...env } }), ConfigError).message;
  const missing = `${files.path}/missing`;
  assertMatch(refusalOf(missing), /^RAFTKV_SECRET_FILE: Cannot read the secret: .*no such file/i);
  assert(refusalOf(missing).includes(missing));
  assertMatch(refusalOf(files.path), /Cannot read the secret: .*directory/i);
  const short = files.write("short", "tooshort\n\n\n\n\n\n\n\n\n");
  assertEquals(
    refusalOf(short),
    `RAFTKV_SECRET_FILE: Expected at least 16 characters in the file: "${short}"`,
  );
  assertEquals(
    refusalOf(files.write("secret", SECRET), { RAFTKV_SECRET: SECRET }),
    "RAFTKV_SECRET_FILE: RAFTKV_SECRET also sets a secret",
  );
});

Deno.test("a ConfigError names the setting's source and quotes the invalid value, unless it is a secret", () => {
  const { message } = assertThrows(() => load({ env: { RAFTKV_LISTEN: "8001x" } }), ConfigError);
  assertEquals(message, 'RAFTKV_LISTEN: Expected HOST:PORT, as in 127.0.0.1:8001: "8001x"');
  const secret = assertThrows(() => load({ env: { RAFTKV_SECRET: "short" } }), ConfigError);
  assertEquals(secret.message, "RAFTKV_SECRET: Expected at least 16 characters");
});

Deno.test("malformed values are rejected with an error that names the flag, variable or config file field", () => {
  const wrong: Readonly<Record<string, readonly string[]>> = {
    id: ["", "a b", "é", "n/1", "x".repeat(65)],
    listen: ["", "host", "host:", ":8001", "host:65536", "host:-1", "a:b:1", "[::1]", "[::1]8001"],
    advertise: [
      ...["", "n1:8001", "ftp://a", "http://a/path", "http://a?x", "http://u@a", "http://a#"],
      ...["http://a:0", "http://0.0.0.0:8001", "http://[::]:8001"],
    ],
    data: [""],
    cluster: [
      "",
      "n1",
      "=http://a",
      "n1=",
      "n1=http://a,",
      "n1=http://a,n1=http://b",
      "n1=http://a,n2=http://a/",
      "n1=http://a;n2=http://b",
      "n1=http://a/path",
      "n1=http://a,n2=http://0.0.0.0:8001",
    ],
    join: ["", "n1", "http://a,", "http://a/path", "n1=http://a", "http://a:0"],
    replaces: ["", "a b"],
    "heartbeat-ms": ["", "0", "-1", "1.5", "1e3", "0.5ms", "61m", "3600001"],
    "header-bytes-max": ["16383", "1048577", "15KiB", "2MiB"],
    "snapshot-log-bytes-min": ["0MiB", "1TiB", "1.5MiB", "64MB", "64mib", "64 MiB", "MiB", "-1KiB"],
    "connections-max": ["0", "1000001"],
  };
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values) {
      assertRefused({ flags: { [name]: value } }, `--${name}`);
      assertRefused({ env: { [variableOf(name)]: value } }, variableOf(name));
      assertRefused({ file: { [fieldOf(name)]: value } }, `node.json: "${fieldOf(name)}"`);
    }
  }
});

Deno.test("every size setting accepts a unit in a flag, a variable and the config file", () => {
  const sizes = NODE_SETTINGS.filter(({ name }) => name.includes("-bytes"));
  assertEquals(sizes, NODE_SETTINGS.filter(({ placeholder }) => placeholder === "SIZE"));
  assertEquals(sizes.length, 6);
  for (const { name } of sizes) {
    const expected = load({ flags: { [name]: "1048576" } });
    assertEquals(load({ flags: { [name]: "1MiB" } }), expected, name);
    assertEquals(load({ env: { [variableOf(name)]: "1024KiB" } }), expected, name);
    assertEquals(load({ file: { [fieldOf(name)]: "1MiB" } }), expected, name);
    assertEquals(load({ file: { [fieldOf(name)]: 1_048_576 } }), expected, name);
  }
});

Deno.test("the help of a size setting gives its default with a unit, in a form that the setting accepts", () => {
  const defaults = NODE_SETTINGS.flatMap(({ name, meaning, placeholder }) => {
    const [, text] = /\(default (\w+)/.exec(meaning) ?? [];
    return placeholder === "SIZE" && text !== undefined ? [[name, text] as const] : [];
  });
  assertEquals(defaults.map(([, text]) => text), ["64MiB", "256MiB", "64KiB", "1536KiB"]);
  const { historyBytesMax, snapshotLogBytesMin, ...others } = load({
    flags: Object.fromEntries(defaults),
  });
  assertEquals(others, load({}));
  assertEquals(historyBytesMax, 2 ** 28);
  assertEquals(snapshotLogBytesMin, snapshotLogBytesMinOf(others));
});

Deno.test("--listen accepts a host name, a bracketed IPv6 address or a bare port", () => {
  const read = (listen: string) => {
    const { host, port } = load({ flags: { listen }, env: { RAFTKV_SECRET: SECRET } });
    return [host, port];
  };
  assertEquals(read("localhost:0"), ["localhost", 0]);
  assertEquals(read("[::1]:8002"), ["::1", 8002]);
  assertEquals(read("8003"), ["127.0.0.1", 8003]);
  assertEquals(read("0.0.0.0:65535"), ["0.0.0.0", 65_535]);
});

Deno.test("a non-loopback --listen address requires a cluster secret", () => {
  const exposed = ["0.0.0.0:1", "[::]:1", "10.0.0.1:1", "node.test:1", "127.0.0.1.test:1"];
  for (const listen of exposed) {
    assertRefused({ flags: { listen } }, "--listen");
    const config = load({ flags: { listen }, file: { secret: SECRET } });
    assertEquals(config.secret, SECRET);
  }
  for (const listen of ["127.0.0.1:1", "127.8.9.10:1", "localhost:1", "[::1]:1"]) {
    assertEquals(load({ flags: { listen } }).secret, null);
  }
});

Deno.test("settings that contradict each other are refused", () => {
  assertRefused({ flags: { id: "n4" }, file: { cluster: CLUSTER } }, 'node.json: "cluster"');
  assertRefused({ flags: { cluster: CLUSTER, data: ":memory:" } }, "--data");
  assertRefused({ flags: { "heartbeat-ms": "334" } }, "default of --election-timeout-ms-min");
  assertRefused({ flags: { "election-timeout-ms-min": "299" } }, "--election-timeout-ms-min");
  assertRefused(
    { env: { RAFTKV_ELECTION_TIMEOUT_MS_MAX: "1000" } },
    "RAFTKV_ELECTION_TIMEOUT_MS_MAX",
  );
  assertEquals(load({ flags: { data: ":memory:" } }).dataDirectory, null);
  assertEquals(load({ flags: { cluster: "n1=http://a", data: ":memory:" } }).dataDirectory, null);
});

Deno.test("--join takes a list of URLs, needs a reachable own URL, and conflicts with --id, --cluster and in-memory data", () => {
  const join = "http://10.0.0.1:8001, http://10.0.0.2:8001";
  const config = load({ flags: { join, listen: "127.0.0.1:8004" } });
  assertEquals(config.join, ["http://10.0.0.1:8001", "http://10.0.0.2:8001"]);
  assertEquals([config.id, config.url, config.dataDirectory], [null, null, "data/node-8004"]);
  const env = { RAFTKV_SECRET: SECRET };
  const open = { join, listen: "0.0.0.0:8001" };
  assertRefused({ flags: open, env }, "default of --advertise");
  assertRefused({ flags: { ...open, listen: "[::]:8001" }, env }, "default of --advertise");
  const named = load({ flags: { ...open, advertise: "http://10.0.0.4:8001" }, env });
  assertEquals([named.url, named.isAdvertised], ["http://10.0.0.4:8001", true]);
  assertRefused({ flags: { join, id: "n4" } }, "--id");
  assertRefused({ flags: { join, data: ":memory:" } }, "--data");
  assertRefused({ flags: { join, cluster: "n1=http://a" } }, "--cluster");
  assertRefused({ flags: { replaces: "n2" } }, "--replaces");
  assertEquals(`${load({ flags: { join, replaces: "n2" } }).replaces}`, "n2");
});

Deno.test("the config file must be a JSON object with known settings and valid value types", () => {
  assertEquals(load({ file: { heartbeatMs: 50 } }).timing.heartbeatMs, 50);
  for (const file of ["", "{", "[]", "null", '"x"', '{"heartbeat-ms":50}', '{"__proto__":{}}']) {
    assertRefused({ file }, "node.json");
  }
  for (const value of [null, true, [], {}, 1.5]) {
    assertRefused({ file: { heartbeatMs: value } }, 'node.json: "heartbeatMs"');
  }
});

Deno.test("the config file accepts JSON arrays for list settings only", () => {
  const cluster = ["n1=http://10.0.0.1:8001", "n2=http://10.0.0.2:8001"];
  const env = { RAFTKV_SECRET: SECRET };
  const { members, corsOrigins } = load({
    file: { cluster, corsOrigin: ["http://a", "http://b"] },
    env,
  });
  assertEquals(members.map(({ id, url }) => `${id}=${url}`), cluster);
  assertEquals(corsOrigins, ["http://a", "http://b"]);
  assertEquals(load({ file: { join: ["http://a", "http://b"] } }).join, ["http://a", "http://b"]);
  assertRefused({ file: { data: ["a", "b"] } }, 'node.json: "data"');
  assertRefused({ file: { cluster: [1] } }, 'node.json: "cluster"');
});

Deno.test("lease reads are off unless --lease-drift-ms is set, which must be below the election timeout", () => {
  assertEquals("leaseDriftMs" in load({}).timing, false);
  assertEquals(load({ flags: { "lease-drift-ms": "100" } }).timing.leaseDriftMs, 100);
  assertRefused({ flags: { "lease-drift-ms": "1000" } }, "--lease-drift-ms");
});

Deno.test("every spelling of a loopback address is accepted without a secret, and other hosts are not", () => {
  const own = ["LocalHost", "localhost.", "127.1", "127.0.0.53", "[::1]", "[0:0::1]"];
  for (const host of [...own, "[::ffff:127.0.0.1]"]) {
    assertEquals(load({ flags: { listen: `${host}:8001` } }).secret, null, host);
  }
  for (const host of ["10.0.0.1", "127.example", "0.0.0.0", "[::]", "localhost.example"]) {
    assertThrows(
      () => load({ flags: { listen: `${host}:8001` } }),
      ConfigError,
      "Other machines",
      host,
    );
  }
});
