// docs/configuration.md lists every setting of a node, under its name and with its default.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { loadNodeConfig, NODE_SETTINGS, type NodeConfig, variableOf } from "@raftkv/server";
import { rowsOf } from "./tables.ts";
import { retentionOf } from "../../server/config/memory_settings.ts";

const DOCUMENT = Deno.readTextFileSync(new URL("../../docs/configuration.md", import.meta.url));
const SETTINGS = rowsOf(DOCUMENT).filter((cells) => cells.length === 4);

/**
 * Loads the configuration without the id: a node without `--id` reads it from its data directory.
 */
function load(flags: Readonly<Record<string, string>>): Omit<NodeConfig, "id"> {
  const { id: _, ...config } = loadNodeConfig({ flags, env: {}, file: null });
  // The log and the node apply these defaults, not the configuration.
  const { ageMsMax, revisionsMax, bytesMax } = retentionOf(config);
  const history = {
    historyMsMax: ageMsMax,
    historyRevisionsMax: revisionsMax,
    historyBytesMax: bytesMax,
  };
  return { ...history, logLevel: "info", clusterVersionMax: STATE_VERSIONS.latest, ...config };
}

/** Returns the values of the settings for which the document gives no default. */
function unset(): Readonly<Record<string, unknown>> {
  const { url, members, join, replaces, secret, timing, corsOrigins, rootTokenFile, tls } = load(
    {},
  );
  return {
    advertise: url,
    cluster: members,
    join,
    replaces,
    secret,
    "secret-file": secret,
    "root-token-file": rootTokenFile ?? null,
    "tls-cert": tls?.cert ?? null,
    "tls-key": tls?.key ?? null,
    "tls-ca": tls?.ca ?? null,
    "lease-drift-ms": timing.leaseDriftMs ?? null,
    "memory-bytes": load({}).memoryBytes ?? null,
    "quota-bytes": load({}).quotaBytes ?? null,
    "cors-origin": corsOrigins,
    "backup-dir": load({}).backups ?? null,
  };
}

Deno.test("the document has every setting, with its flag and variable", () => {
  const named = SETTINGS.map(([flag, variable]) => `${flag} ${variable}`);
  const known = NODE_SETTINGS.map(({ name, isSecret }) =>
    `${isSecret === true ? "" : `\`--${name}\``} \`${variableOf(name)}\``
  );
  assertEquals(named.toSorted(), known.toSorted());
});

Deno.test("a node that is given the documented defaults is one that is given nothing", () => {
  const unsettled = unset();
  for (const { name } of NODE_SETTINGS) {
    const [, , shown = ""] = SETTINGS.find((cells) => cells[1] === `\`${variableOf(name)}\``) ?? [];
    const [, value] = /^`([^`]+)`/.exec(shown) ?? [];
    if (value !== undefined) {
      const needed = name === "tls-mode"
        ? { "tls-cert": "n1.crt", "tls-key": "n1.key" }
        : { "backup-dir": "backups" };
      // The page says that an election timeout that is set rules out an early suspicion.
      const explicit = name.startsWith("election-timeout")
        ? { isTimeoutExplicit: true as const }
        : {};
      assertEquals(load({ ...needed, [name]: value }), { ...load(needed), ...explicit }, name);
      continue;
    }
    assertMatch(shown, /^none$/, name);
    assert(name in unsettled, `${name} has a default`);
    assertEquals([unsettled[name]].flat(), unsettled[name] === null ? [null] : [], name);
  }
});
