// Settings of the last release, by flag, by variable and by field of the configuration file, with the
// configuration that they give. `reference_test.ts` checks that no setting is missing.

import { assertEquals, assertObjectMatch, assertThrows } from "@std/assert";
import { ConfigError, loadNodeConfig } from "@raftkv/server";

/** A setting: its flag, its variable, its field, and a text for it. */
type Setting = readonly [flag: string, variable: string, field: string, text: string];

/** Settings that belong together, and the resulting configuration. */
interface Case {
  readonly settings: readonly Setting[];
  readonly config: Readonly<Record<string, unknown>>;
}

/** The secret has no flag, because every user of the machine can read flags. */
const SECRET: Setting = ["", "RAFTKV_SECRET", "secret", "a secret of the members"];

/** For a cluster that keeps plain text beyond loopback. */
const PLAIN_TEXT: Setting = ["tls-mode", "RAFTKV_TLS_MODE", "tlsMode", "off"];

const CASES: Readonly<Record<string, Case>> = {
  "a member of a new cluster": {
    settings: [
      ["id", "RAFTKV_ID", "id", "n2"],
      ["listen", "RAFTKV_LISTEN", "listen", "0.0.0.0:9001"],
      ["advertise", "RAFTKV_ADVERTISE", "advertise", "http://b.test:1"],
      ["data", "RAFTKV_DATA", "data", "/srv/raftkv"],
      ["cluster", "RAFTKV_CLUSTER", "cluster", "n1=http://a.test:1,n2=http://b.test:1"],
      SECRET,
      PLAIN_TEXT,
    ],
    config: {
      id: "n2",
      members: [{ id: "n1", url: "http://a.test:1" }, { id: "n2", url: "http://b.test:1" }],
      host: "0.0.0.0",
      port: 9_001,
      url: "http://b.test:1",
      dataDirectory: "/srv/raftkv",
      secret: SECRET[3],
    },
  },
  "a node that replaces another": {
    settings: [
      ["join", "RAFTKV_JOIN", "join", "http://a.test:1,http://b.test:1"],
      ["replaces", "RAFTKV_REPLACES", "replaces", "n3"],
      PLAIN_TEXT,
    ],
    config: { join: ["http://a.test:1", "http://b.test:1"], replaces: "n3" },
  },
  "a restore of a moment": {
    settings: [
      ["backup-dir", "RAFTKV_BACKUP_DIR", "backupDir", "/srv/backups"],
      ["restore", "RAFTKV_RESTORE", "restore", "5e1f09c3a7d24b68@2027-01-04T09:30:00Z"],
    ],
    config: {
      backups: { directory: "/srv/backups" },
      restore: { name: "5e1f09c3a7d24b68", momentMs: Date.UTC(2027, 0, 4, 9, 30) },
    },
  },
  "timeouts, limits and CORS origins": {
    settings: [
      ["cors-origin", "RAFTKV_CORS_ORIGIN", "corsOrigin", "https://a.test,http://b.test"],
      ["heartbeat-ms", "RAFTKV_HEARTBEAT_MS", "heartbeatMs", "50"],
      [
        "election-timeout-ms-min",
        "RAFTKV_ELECTION_TIMEOUT_MS_MIN",
        "electionTimeoutMsMin",
        "500",
      ],
      [
        "election-timeout-ms-max",
        "RAFTKV_ELECTION_TIMEOUT_MS_MAX",
        "electionTimeoutMsMax",
        "900",
      ],
      ["lease-drift-ms", "RAFTKV_LEASE_DRIFT_MS", "leaseDriftMs", "20"],
      ["snapshot-log-bytes-min", "RAFTKV_SNAPSHOT_LOG_BYTES_MIN", "snapshotLogBytesMin", "1000"],
      ["connections-max", "RAFTKV_CONNECTIONS_MAX", "connectionsMax", "11"],
      ["header-bytes-max", "RAFTKV_HEADER_BYTES_MAX", "headerBytesMax", "20000"],
      ["headers-ms-max", "RAFTKV_HEADERS_MS_MAX", "headersMsMax", "12"],
      ["request-ms-max", "RAFTKV_REQUEST_MS_MAX", "requestMsMax", "13"],
      ["answer-ms-max", "RAFTKV_ANSWER_MS_MAX", "answerMsMax", "14"],
      ["idle-ms-max", "RAFTKV_IDLE_MS_MAX", "idleMsMax", "15"],
      ["close-ms-max", "RAFTKV_CLOSE_MS_MAX", "closeMsMax", "16"],
    ],
    config: {
      corsOrigins: ["https://a.test", "http://b.test"],
      timing: {
        heartbeatMs: 50,
        electionTimeoutMsMin: 500,
        electionTimeoutMsMax: 900,
        leaseDriftMs: 20,
      },
      snapshotLogBytesMin: 1_000,
      limits: {
        connectionsMax: 11,
        headerBytesMax: 20_000,
        headersMsMax: 12,
        requestMsMax: 13,
        answerMsMax: 14,
        idleMsMax: 15,
        closeMsMax: 16,
      },
    },
  },
};

const NOTHING = { flags: {}, env: {}, file: null };

for (const [name, { settings, config }] of Object.entries(CASES)) {
  Deno.test(`the last release's flags, environment variables and config file still configure ${name}`, () => {
    const texts = (place: 0 | 1 | 2) =>
      Object.fromEntries(settings.map((setting) => [setting[place], setting[3]]));
    const secret = settings.includes(SECRET) ? { [SECRET[1]]: SECRET[3] } : {};
    const file = { path: "node.json", text: JSON.stringify(texts(2)) };
    const loaded = [
      loadNodeConfig({ ...NOTHING, flags: texts(0), env: secret }),
      loadNodeConfig({ ...NOTHING, env: texts(1) }),
      loadNodeConfig({ ...NOTHING, file }),
    ];
    for (const each of loaded) {
      assertObjectMatch({ ...each }, config);
      assertEquals(each, loaded[0]);
    }
  });
}

Deno.test("settings from before TLS was required, with http URLs beyond loopback, are refused with the changelog's step", () => {
  for (const { settings } of Object.values(CASES)) {
    if (!settings.includes(PLAIN_TEXT)) continue;
    const old = settings.filter((setting) => setting !== PLAIN_TEXT);
    const env = Object.fromEntries(old.map(([, variable, , text]) => [variable, text]));
    assertThrows(() => loadNodeConfig({ ...NOTHING, env }), ConfigError, "set --tls-mode off");
  }
});

Deno.test("a config file in the last release's format may give numeric settings as JSON numbers", () => {
  const file = { path: "node.json", text: '{"heartbeatMs": 50, "connectionsMax": 11}' };
  const { timing, limits } = loadNodeConfig({ ...NOTHING, file });
  assertEquals([timing.heartbeatMs, limits.connectionsMax], [50, 11]);
});
