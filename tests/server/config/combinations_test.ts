// Settings that depend on each other, and the combinations that the project recommends.

import { assert, assertEquals, assertThrows } from "@std/assert";
import { findMistakenVariable } from "@raftkv/core/api/variables";
import { ConfigError, loadNodeConfig } from "@raftkv/server";
import { readServices } from "../../deploy/compose_file.ts";
import { readStatefulSet } from "../../deploy/stateful_set.ts";
import { read } from "../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

type Variables = Readonly<Record<string, string>>;

const SECRET = "s".repeat(32);

const load = (env: Variables) => loadNodeConfig({ flags: {}, env, file: null });

Deno.test("a setting is refused without the one that gives the protection which it asks for", () => {
  const needs: readonly [string, string, string, Variables][] = [
    ["RAFTKV_BACKUP_KEEP", "3", "--backup-dir or --backup-url", { RAFTKV_BACKUP_DIR: "b" }],
    ["RAFTKV_BACKUP_INTERVAL_MS", "1h", "--backup-dir or --backup-url", { RAFTKV_BACKUP_DIR: "b" }],
    ["RAFTKV_TLS_HOSTS", "kv.test", "--tls-mode required", { RAFTKV_TLS_MODE: "required" }],
    // This operator has asked for plain text.
    ["RAFTKV_TLS_HOSTS", "kv.test", "--tls-mode required", { RAFTKV_TLS_MODE: "off" }],
  ];
  for (const [name, value, missing, remedy] of needs) {
    const env = { RAFTKV_SECRET: SECRET, [name]: value };
    assertThrows(() => load(env), ConfigError, `${name}: It has no effect without ${missing}`);
    load({ ...env, ...remedy });
  }
});

/** Returns the variables that a page of the manual sets at the start of a line. */
function variablesOf(page: string): Variables {
  const lines = read(`docs/${page}.md`).matchAll(/^(RAFTKV_\w+)=(\S+)$/gm);
  return Object.fromEntries(
    lines.map(([, name, value]) => [name, value!.replace("$n", "1").replace("…", SECRET)]),
  );
}

Deno.test("the settings of the deployments and of the manual are accepted, also with a bucket", () => {
  using files = new TemporaryDirectory();
  const file = files.write("secret", SECRET);
  const containers = [
    ...["", "deploy/"].map((folder) => readServices(`${folder}compose.yaml`)),
    readStatefulSet().services,
  ].flatMap((services) => Object.values(services).map(({ environment }) => environment));
  const host = variablesOf("deployment");
  const { RAFTKV_ID: _id, RAFTKV_CLUSTER: _cluster, ...newHost } = host;
  const nodes = [...containers, host, { ...newHost, ...variablesOf("operations") }]
    .filter((env) => "RAFTKV_ID" in env || "RAFTKV_JOIN" in env);
  assertEquals(nodes.length, 11);
  const { RAFTKV_RESTORE: _restore, ...bucket } = variablesOf("backup");
  assert("RAFTKV_BACKUP_URL" in bucket);
  const ofKubernetes = { RAFTKV_SERVICE_HOST: "10.0.0.9", RAFTKV_PORT: "tcp://10.0.0.9:8001" };
  for (const node of nodes) {
    // Compose leaves out a variable without a value, unless the operator has set it.
    const given = Object.entries(node).filter(([, value]) => value !== null)
      .map(([name, value]) => [name, name.endsWith("_FILE") ? file : value]);
    for (const further of [{}, bucket]) {
      const env = { ...Object.fromEntries(given), ...ofKubernetes, ...further };
      assertEquals(findMistakenVariable(Object.keys(env), (name) => env[name]), null);
      load(env);
    }
  }
});
