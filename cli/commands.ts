/**
 * The commands, in the order of the help.
 *
 * @module
 */

import type { Command } from "./command.ts";
import { clusterCommand } from "./commands/cluster.ts";
import { compactCommand } from "./commands/compact.ts";
import { completionCommand } from "./commands/completion.ts";
import { countCommand } from "./commands/count.ts";
import { delCommand } from "./commands/del.ts";
import { diffCommand } from "./commands/diff.ts";
import { duCommand } from "./commands/du.ts";
import { electCommand } from "./commands/elect.ts";
import { exportCommand } from "./commands/export.ts";
import { getCommand } from "./commands/get.ts";
import { healthCommand } from "./commands/health.ts";
import { historyCommand } from "./commands/history.ts";
import { importCommand } from "./commands/import.ts";
import { incrementCommand } from "./commands/increment.ts";
import { leaseCommand } from "./commands/lease.ts";
import { listCommand } from "./commands/list.ts";
import { lockCommand } from "./commands/lock.ts";
import { memberCommand } from "./commands/member.ts";
import { moveLeaderCommand } from "./commands/move_leader.ts";
import { proxyCommand } from "./commands/proxy.ts";
import { putCommand } from "./commands/put.ts";
import { queueCommand } from "./commands/queue.ts";
import { recoverCommand } from "./commands/recover.ts";
import { rollbackCommand } from "./commands/rollback.ts";
import { searchCommand } from "./commands/search.ts";
import { serveCommand } from "./commands/serve.ts";
import { snapshotCommand } from "./commands/snapshot.ts";
import { statusCommand } from "./commands/status.ts";
import { txnCommand } from "./commands/txn.ts";
import { versionCommand } from "./commands/version.ts";
import { walCommand } from "./commands/wal.ts";
import { watchCommand } from "./commands/watch.ts";
import { auditCommand } from "./commands/audit.ts";
import { authCommand } from "./commands/auth.ts";
import { certsCommand } from "./commands/certs.ts";
import { roleCommand } from "./commands/role.ts";
import { tokenCommand } from "./commands/token.ts";

/** The commands under their headings in the help. */
export const COMMAND_GROUPS: Readonly<Record<string, readonly Command[]>> = {
  "Keys": [
    putCommand,
    getCommand,
    delCommand,
    listCommand,
    searchCommand,
    countCommand,
    duCommand,
    incrementCommand,
    txnCommand,
    watchCommand,
  ],
  "Leases, locks and queues": [leaseCommand, lockCommand, electCommand, queueCommand],
  "History, import and export": [
    historyCommand,
    diffCommand,
    rollbackCommand,
    compactCommand,
    importCommand,
    exportCommand,
  ],
  "State and members of a cluster": [
    statusCommand,
    healthCommand,
    memberCommand,
    moveLeaderCommand,
  ],
  "Access": [authCommand, roleCommand, tokenCommand, auditCommand, certsCommand],
  "Running nodes": [clusterCommand, serveCommand, proxyCommand],
  "Backup and repair": [snapshotCommand, walCommand, recoverCommand],
  "This program": [completionCommand, versionCommand],
};

/** The commands of the program. */
export const COMMANDS: readonly Command[] = Object.values(COMMAND_GROUPS).flat();
