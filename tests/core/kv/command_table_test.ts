// The table of commands, and the versions that keep a command from the releases that would skip it.

import { assertEquals } from "@std/assert";
import {
  certificateCredential,
  type Command,
  encodeCommand,
  KvStateMachine,
  requiredStateVersion,
  STATE_VERSIONS,
} from "@raftkv/core/kv";
import { COMMAND_DEFINITIONS } from "../../../core/kv/commands/command_table.ts";
import { FIRST_VERSIONS_OF_COMMAND_PARTS } from "../../../core/kv/commands/part_versions.ts";
import { entryOf } from "../../../storage/testing/fixtures.ts";
import { clusterVersionOf, RELEASES } from "../../compat/release.ts";

/** The kinds of each released version. These lists never change: a new kind needs a new version. */
const RELEASED: readonly Readonly<Record<string, string>>[] = [
  {
    command: "commit open_session compact maintain lease_grant lease_keep_alive lease_revoke " +
      "set_version",
    operation: "put delete delete_range get range increment commit",
    compare: "value version create mod lease count",
  },
  {
    command: "auth atomic_write",
    mutation: "set set_versionstamped delete delete_prefix sum min max",
    auth: "settings put_role delete_role create_token revoke_token",
  },
  { command: "set_time set_quotas" },
  {
    command: "etcd_txn etcd_lease_grant etcd_compact raise_revision",
    etcdOperation: "put delete_range range commit",
    etcdCompare: "value version create mod lease",
  },
  {},
  { command: "set_store_id" },
  {},
  {},
  {},
  {},
];

Deno.test("the command and operation kinds of each released state version never change", () => {
  assertEquals(
    RELEASED.length,
    clusterVersionOf(RELEASES.at(-1)!),
    "Add the versions of the new release to RELEASED",
  );
  const rows = Object.entries(COMMAND_DEFINITIONS);
  const command = Object.fromEntries(
    rows.map(([kind, row]) => [kind, STATE_VERSIONS[row.firstVersion]]),
  );
  for (const [at, released] of RELEASED.entries()) {
    for (
      const [table, versions] of Object.entries({ command, ...FIRST_VERSIONS_OF_COMMAND_PARTS })
    ) {
      const kinds = Object.keys(versions).filter((kind) => versions[kind] === at + 1);
      assertEquals(kinds.join(" "), released[table] ?? "", `${table} of version ${at + 1}`);
    }
  }
});

// @ts-expect-error The next version would change it, and a node would refuse its own old entries.
"latest" satisfies typeof COMMAND_DEFINITIONS.commit.firstVersion;

Deno.test("each kind of command has a tag of its own", () => {
  const tags = Object.values(COMMAND_DEFINITIONS).map(({ tag }) => tag);
  assertEquals(tags, tags.map((_, at) => at + 1));
});

Deno.test("requiredStateVersion is that of a command's newest part, however deeply it is nested", () => {
  const token = { name: "t", hash: certificateCredential("t")!, roles: [], expiresMs: 0 };
  assertEquals(requiredStateVersion({ kind: "auth", change: { kind: "create_token", token } }), 4);

  const inner = { kind: "commit", operations: [{ kind: "get", key: "k" }] } as const;
  const nested = { kind: "commit", operations: [], otherwise: [inner] } as unknown as Command;
  assertEquals(requiredStateVersion(nested), 1);
  const operations: Record<string, number> = FIRST_VERSIONS_OF_COMMAND_PARTS["operation"]!;
  operations["get"] = 5;
  try {
    assertEquals(requiredStateVersion(nested), 5);
  } finally {
    operations["get"] = 1;
  }
});

Deno.test("the state machine refuses a command until the state version that introduced it", () => {
  const commands: readonly Command[] = [
    { kind: "set_time", timeMs: 1, revision: 1 },
    { kind: "set_quotas", quotas: [] },
    { kind: "raise_revision", revision: 10 },
    { kind: "set_store_id", id: "0123456789abcdef" },
  ];
  for (const command of commands) {
    const kindAt = (version: number) => {
      const machine = new KvStateMachine();
      machine.apply({ ...entryOf(1, 1), payload: encodeCommand({ kind: "set_version", version }) });
      return machine.apply({ ...entryOf(2, 1), payload: encodeCommand(command) }).kind;
    };
    const version = requiredStateVersion(command);
    assertEquals([kindAt(version - 1) === "refused", kindAt(version) === "refused"], [true, false]);
  }
});
