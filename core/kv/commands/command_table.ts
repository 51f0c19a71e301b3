// The table of commands: one row for each kind. `command_row.ts` explains the columns.
//
// To add a command:
//
// 1. Declare its type in `command.ts`, as a `LeaderCommand` if no client may send it.
// 2. Add its row, with the next tag. If the last version in core/versions.ts is released, add a new
//    one, and name that in docs/upgrading.md and transport/PROTOCOL.md. The last release would skip
//    the command, and its state would then differ. So propose it only once the state has that version.
// 3. Run `deno task check types`. The compiler asks for its effect, permissions and description in
//    sim/history/, and for a client that sends it in sim/workload/. That changes the run of every
//    seed.
// 4. If it adds a field to the state, write the field in core/kv/snapshot/ from that version on.
// 5. Run tests/core/kv/command_table_test.ts, and tests/sim/kv_run_test.ts, which compares the
//    command with the model under faults.
//
// Clients reach a command through an operation (core/api/operations.ts), such as `raiseRevision`.
// For a new operation within a transaction, add its kind to `operation.ts`, and follow `increment`
// through the codecs, `apply/`, `authorize.ts` and the model. It needs a new version, too.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { LIMITS } from "../../limits.ts";
import { executeAtomicWrite } from "../apply/atomic_write.ts";
import { applyLeaseCommand } from "../apply/lease_commands.ts";
import {
  changeAuth,
  executeClientCompaction,
  executeLeaderCompaction,
  openSession,
  raiseVersion,
  setDateAndDeleteExpiredKeys,
  setQuotasAndTrimReplies,
  setStoreId,
  setVersion,
} from "../apply/store_commands.ts";
import { executeTxn } from "../apply/txn.ts";
import { readAuthChange, writeAuthChange } from "../auth/auth_change.ts";
import { atomicWritePermissionsOf, type Permission, txnPermissionsOf } from "../auth/authorize.ts";
import { RAISED_REVISION_MAX } from "../etcd/commands.ts";
import { executeEtcdCompaction } from "../etcd/compaction.ts";
import { executeEtcdTxn } from "../etcd/execute_txn.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import { raiseRevisionAndDropHistory } from "../etcd/raise_revision.ts";
import { hasRange } from "../etcd/txn.ts";
import { readEtcdTxn, writeEtcdTxn } from "../etcd/txn_codec.ts";
import {
  atomicWriteGrowthOf,
  authChangeGrowthOf,
  txnGrowthOf,
  WRITE_OVERHEAD_BYTES,
} from "../memory/growth.ts";
import { readQuotas, writeQuotas } from "../memory/member_quotas.ts";
import { KEY_FIRST } from "../records/key.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { readStoreId, writeStoreId } from "../store_id.ts";
import { readAtomicWrite, writeAtomicWrite } from "./atomic_write.ts";
import type { Command, LeaseGrantCommand } from "./command.ts";
import type { CommandDefinitions } from "./command_row.ts";
import { readValidTxn, writeTxn } from "./operation_codec.ts";
import { validateEtcdTxn } from "./validate_txn.ts";
import { atomicWriteCost, AUTH_BYTES_COST_FACTOR, txnCost } from "./write_cost.ts";

const COMPACTION_PERMISSION: Permission = { kind: "right", right: "compaction" };

/** For each kind of command: how it is encoded, authorized, estimated and applied. */
export const COMMAND_DEFINITIONS: CommandDefinitions<Command> = {
  commit: {
    tag: 1,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: true,
    write: writeTxn,
    read: (reader, { once }) => {
      const txn = readValidTxn(reader);
      return once === undefined ? { kind: "commit", ...txn } : { kind: "commit", once, ...txn };
    },
    permissions: txnPermissionsOf,
    growthBytes: txnGrowthOf,
    cost: (command, { store, copyCost }) => copyCost + txnCost(store, command),
    isQuick: () => true,
    apply: executeTxn,
  },
  open_session: {
    tag: 2,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: false,
    write: () => {},
    read: () => ({ kind: "open_session" }),
    permissions: () => [],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: openSession,
  },
  compact: {
    tag: 3,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: true,
    write: (writer, { revision }) => writer.varint(revision),
    read: (reader, requestKey) => ({ kind: "compact", ...requestKey, revision: reader.varint() }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: (state, { revision }) => executeClientCompaction(state, revision),
  },
  maintain: {
    tag: 4,
    firstVersion: "first",
    sender: "leader",
    takesRequestKey: false,
    write: (writer, { compactRevision }) => writer.varint(compactRevision),
    read: (reader) => ({ kind: "maintain", compactRevision: reader.varint() }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: (state, { compactRevision }) => executeLeaderCompaction(state, compactRevision),
  },
  lease_grant: {
    tag: 5,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: true,
    write: writeLeaseGrant,
    read: (reader, requestKey) => ({
      kind: "lease_grant",
      ...requestKey,
      ...readLeaseGrant(reader, LIMITS.leaseTtlMsMax),
    }),
    permissions: leasePermissionsOf,
    growthBytes: () => WRITE_OVERHEAD_BYTES,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: applyLeaseCommand,
  },
  lease_keep_alive: {
    tag: 6,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: true,
    write: (writer, { lease }) => writer.varint(lease),
    read: (reader, requestKey) => ({
      kind: "lease_keep_alive",
      ...requestKey,
      lease: reader.varint(),
    }),
    permissions: leasePermissionsOf,
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: applyLeaseCommand,
  },
  lease_revoke: {
    tag: 7,
    firstVersion: "first",
    sender: "client",
    takesRequestKey: true,
    write: (writer, { lease }) => writer.varint(lease),
    read: (reader, requestKey) => ({ kind: "lease_revoke", ...requestKey, lease: reader.varint() }),
    permissions: leasePermissionsOf,
    growthBytes: () => 0,
    cost: ({ lease }, { store, copyCost }) => copyCost + store.leaseKeyCount(lease),
    isQuick: () => true,
    apply: applyLeaseCommand,
  },
  auth: {
    tag: 8,
    firstVersion: "extended",
    sender: "client",
    takesRequestKey: false,
    write: (writer, { change }) => writeAuthChange(writer, change),
    read: (reader) => ({ kind: "auth", change: readAuthChange(reader) }),
    permissions: () => [{ kind: "right", right: "tokens" }],
    growthBytes: ({ change }) => authChangeGrowthOf(change),
    cost: (_, { copyCost }) => copyCost * AUTH_BYTES_COST_FACTOR,
    isQuick: () => true,
    apply: (state, { change }) => changeAuth(state, change),
  },
  atomic_write: {
    tag: 9,
    firstVersion: "extended",
    sender: "client",
    takesRequestKey: true,
    write: writeAtomicWrite,
    read: (reader, requestKey) => ({
      kind: "atomic_write",
      ...requestKey,
      ...readAtomicWrite(reader),
    }),
    permissions: atomicWritePermissionsOf,
    growthBytes: atomicWriteGrowthOf,
    cost: (command, { store, copyCost }) => copyCost + atomicWriteCost(store, command),
    isQuick: () => true,
    apply: (state, command) => {
      raiseVersion(state, STATE_VERSIONS.extended);
      return executeAtomicWrite(state, command);
    },
  },
  set_version: {
    tag: 10,
    // This command is what raises the state to later versions, so it cannot require one. A node
    // refuses peers of older releases before it writes or sends it.
    firstVersion: "first",
    sender: "leader",
    takesRequestKey: false,
    write: (writer, { version }) => writer.u8(version),
    read: (reader) => {
      const version = reader.u8();
      return version <= STATE_VERSIONS.latest
        ? { kind: "set_version", version }
        : reader.fail("State version is unknown");
    },
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: setVersion,
  },
  set_time: {
    tag: 11,
    firstVersion: "deadlines",
    sender: "leader",
    takesRequestKey: false,
    write: (writer, { timeMs, revision }) => {
      writer.varint(timeMs);
      writer.varint(revision);
    },
    read: (reader) => ({ kind: "set_time", timeMs: reader.varint(), revision: reader.varint() }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: setDateAndDeleteExpiredKeys,
  },
  set_quotas: {
    tag: 12,
    firstVersion: "deadlines",
    sender: "leader",
    takesRequestKey: false,
    write: (writer, { quotas }) => writeQuotas(writer, quotas),
    read: (reader) => ({ kind: "set_quotas", quotas: readQuotas(reader) }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: setQuotasAndTrimReplies,
  },
  etcd_txn: {
    tag: 13,
    firstVersion: "etcd",
    sender: "client",
    takesRequestKey: false,
    write: writeEtcdTxn,
    read: (reader) => {
      const { compares, operations, otherwise } = readEtcdTxn(reader);
      const command = { kind: "etcd_txn", compares, operations, otherwise } as const;
      const fault = validateEtcdTxn(command);
      return fault === null ? command : reader.fail(`Transaction breaks the rule ${fault}`);
    },
    permissions: txnPermissionsOf,
    growthBytes: txnGrowthOf,
    cost: (command, { store, copyCost }) => copyCost + txnCost(store, command),
    isQuick: (command) => !hasRange(command),
    apply: executeEtcdTxn,
  },
  etcd_lease_grant: {
    tag: 14,
    firstVersion: "etcd",
    sender: "client",
    takesRequestKey: false,
    write: (writer, command) => {
      writeLeaseGrant(writer, command);
      writer.flag(command.alias !== undefined);
      if (command.alias !== undefined) writer.i64(command.alias);
    },
    read: (reader) => ({
      kind: "etcd_lease_grant",
      ...readLeaseGrant(reader, ETCD_LIMITS.leaseTtlMsMax),
      ...reader.flag() ? { alias: reader.i64() } : {},
    }),
    permissions: leasePermissionsOf,
    growthBytes: () => WRITE_OVERHEAD_BYTES,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: applyLeaseCommand,
  },
  etcd_compact: {
    tag: 15,
    firstVersion: "etcd",
    sender: "client",
    takesRequestKey: false,
    write: (writer, { revision }) => writer.varint(revision),
    read: (reader) => ({ kind: "etcd_compact", revision: reader.varint() }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: (state, { revision }) => executeEtcdCompaction(state, revision),
  },
  raise_revision: {
    tag: 16,
    firstVersion: "etcd",
    sender: "client",
    takesRequestKey: false,
    write: (writer, { revision }) => writer.varint(revision),
    read: (reader) => {
      const revision = reader.varint();
      if (revision > RAISED_REVISION_MAX) reader.fail("Revision is out of bounds");
      return { kind: "raise_revision", revision };
    },
    permissions: () => [COMPACTION_PERMISSION, {
      kind: "range",
      mode: "write",
      range: { start: KEY_FIRST, end: null },
    }],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: (state, { revision }) => raiseRevisionAndDropHistory(state, revision),
  },
  set_store_id: {
    tag: 17,
    firstVersion: "storeId",
    sender: "leader",
    takesRequestKey: false,
    write: (writer, { id }) => writeStoreId(writer, id),
    read: (reader) => ({ kind: "set_store_id", id: readStoreId(reader) }),
    permissions: () => [COMPACTION_PERMISSION],
    growthBytes: () => 0,
    cost: payloadCopyCostOnly,
    isQuick: () => true,
    apply: setStoreId,
  },
};

type LeaseGrantFields = Pick<LeaseGrantCommand, "lease" | "ttlMs">;

function writeLeaseGrant(writer: ByteWriter, { lease, ttlMs }: LeaseGrantFields): void {
  writer.varint(lease);
  writer.varint(ttlMs);
}

function readLeaseGrant(reader: ByteReader, ttlMsMax: number): LeaseGrantFields {
  const lease = reader.varint();
  const ttlMs = reader.varint();
  if (ttlMs < 1 || ttlMs > ttlMsMax) reader.fail("Time to live is out of bounds");
  return { lease, ttlMs };
}

function leasePermissionsOf({ lease }: { readonly lease: number }): readonly Permission[] {
  return [{ kind: "lease", mode: "write", lease }];
}

function payloadCopyCostOnly(_: Command, { copyCost }: { readonly copyCost: number }): number {
  return copyCost;
}
