// The table of commands, and the versions that keep a command from the releases that would skip it.

import { assertEquals } from "@std/assert";
import { type Command, encodeCommand, KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import type { AuthChange } from "../../../core/kv/auth/auth_change.ts";
import type { KeyMutation } from "../../../core/kv/commands/atomic_write.ts";
import { COMMAND_DEFINITIONS } from "../../../core/kv/commands/command_table.ts";
import type { CompareTarget, Operation } from "../../../core/kv/commands/operation.ts";
import type { EtcdCompare, EtcdOperation } from "../../../core/kv/etcd/txn.ts";
import { entryOf } from "../../support/storage/fixtures.ts";
import { LAST_RELEASE_CLUSTER_VERSION } from "../../compat/release.ts";

/** The commands of each released version. These lists never change: a new kind needs a new version. */
const RELEASED: readonly string[] = [
  "commit open_session compact maintain lease_grant lease_keep_alive lease_revoke set_version",
  "auth atomic_write",
  "set_time set_quotas",
  "etcd_txn etcd_lease_grant etcd_compact raise_revision",
  "",
  "set_store_id",
  "",
  "",
  "",
  "",
  "",
];

Deno.test("the command kinds of each released state version never change", () => {
  assertEquals(
    RELEASED.length,
    LAST_RELEASE_CLUSTER_VERSION,
    "Add the versions of the new release to RELEASED",
  );
  const rows = Object.entries(COMMAND_DEFINITIONS);
  for (const [at, released] of RELEASED.entries()) {
    const kinds = rows.filter(([, row]) => STATE_VERSIONS[row.firstVersion] === at + 1);
    assertEquals(kinds.map(([kind]) => kind).join(" "), released, `version ${at + 1}`);
  }
});

/**
 * Compiles only if every `Kind` is `Released`. The last release skips a whole command that has a part
 * of another kind, so a node may propose that only at a later version.
 */
type AllReleased<Kind extends Released, Released> = Kind;

type _Parts = [
  AllReleased<
    Operation["kind"] | EtcdOperation["kind"],
    "put" | "delete" | "delete_range" | "get" | "range" | "increment" | "commit"
  >,
  AllReleased<
    CompareTarget | EtcdCompare["target"],
    "value" | "version" | "create" | "mod" | "lease" | "count"
  >,
  AllReleased<
    KeyMutation["kind"],
    "set" | "set_versionstamped" | "delete" | "delete_prefix" | "sum" | "min" | "max"
  >,
  AllReleased<
    AuthChange["kind"],
    "settings" | "put_role" | "delete_role" | "create_token" | "revoke_token"
  >,
];

// @ts-expect-error The next version would change it, and a node would refuse its own old entries.
"latest" satisfies typeof COMMAND_DEFINITIONS.commit.firstVersion;

Deno.test("each kind of command has a tag of its own", () => {
  const tags = Object.values(COMMAND_DEFINITIONS).map(({ tag }) => tag);
  assertEquals(tags, tags.map((_, at) => at + 1));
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
    const version = STATE_VERSIONS[COMMAND_DEFINITIONS[command.kind].firstVersion];
    assertEquals([kindAt(version - 1) === "refused", kindAt(version) === "refused"], [true, false]);
  }
});
