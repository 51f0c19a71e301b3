// The commands, in the order of the help. The program loads only those that a line needs.

import type { Command } from "./command.ts";

/** The commands under one heading in the help. */
interface CommandGroup {
  readonly title: string;
  readonly commands: readonly Command[];
}

type LoadCommand = () => Promise<Command>;

/** The commands by their names, under their headings in the help. */
const COMMAND_LOADERS_BY_GROUP: Readonly<Record<string, Readonly<Record<string, LoadCommand>>>> = {
  "Keys": {
    put: async () => (await import("./commands/put.ts")).putCommand,
    get: async () => (await import("./commands/get.ts")).getCommand,
    del: async () => (await import("./commands/del.ts")).delCommand,
    list: async () => (await import("./commands/list.ts")).listCommand,
    search: async () => (await import("./commands/search.ts")).searchCommand,
    count: async () => (await import("./commands/count.ts")).countCommand,
    du: async () => (await import("./commands/du.ts")).duCommand,
    increment: async () => (await import("./commands/increment.ts")).incrementCommand,
    txn: async () => (await import("./commands/txn.ts")).txnCommand,
    watch: async () => (await import("./commands/watch.ts")).watchCommand,
  },
  "Leases, locks and queues": {
    lease: async () => (await import("./commands/lease.ts")).leaseCommand,
    lock: async () => (await import("./commands/lock.ts")).lockCommand,
    elect: async () => (await import("./commands/elect.ts")).electCommand,
    queue: async () => (await import("./commands/queue.ts")).queueCommand,
  },
  "History, import and export": {
    history: async () => (await import("./commands/history.ts")).historyCommand,
    diff: async () => (await import("./commands/diff.ts")).diffCommand,
    rollback: async () => (await import("./commands/rollback.ts")).rollbackCommand,
    compact: async () => (await import("./commands/compact.ts")).compactCommand,
    import: async () => (await import("./commands/import.ts")).importCommand,
    sync: async () => (await import("./commands/sync.ts")).syncCommand,
    export: async () => (await import("./commands/export.ts")).exportCommand,
  },
  "For a program in any language": {
    pull: async () => (await import("./commands/pull.ts")).pullCommand,
    run: async () => (await import("./commands/run.ts")).runCommand,
    register: async () => (await import("./commands/register.ts")).registerCommand,
  },
  "State and members of a cluster": {
    status: async () => (await import("./commands/status.ts")).statusCommand,
    health: async () => (await import("./commands/health.ts")).healthCommand,
    top: async () => (await import("./commands/top.ts")).topCommand,
    member: async () => (await import("./commands/member.ts")).memberCommand,
    "move-leader": async () => (await import("./commands/move_leader.ts")).moveLeaderCommand,
  },
  "Access": {
    auth: async () => (await import("./commands/auth.ts")).authCommand,
    role: async () => (await import("./commands/role.ts")).roleCommand,
    token: async () => (await import("./commands/token.ts")).tokenCommand,
    audit: async () => (await import("./commands/audit.ts")).auditCommand,
    ca: async () => (await import("./commands/ca.ts")).caCommand,
    certs: async () => (await import("./commands/certs.ts")).certsCommand,
  },
  "Running nodes": {
    cluster: async () => (await import("./commands/cluster.ts")).clusterCommand,
    serve: async () => (await import("./commands/serve.ts")).serveCommand,
    proxy: async () => (await import("./commands/proxy.ts")).proxyCommand,
  },
  "Backup and repair": {
    snapshot: async () => (await import("./commands/snapshot.ts")).snapshotCommand,
    wal: async () => (await import("./commands/wal.ts")).walCommand,
    recover: async () => (await import("./commands/recover.ts")).recoverCommand,
  },
  "This program": {
    completion: async () => (await import("./commands/completion.ts")).completionCommand,
    version: async () => (await import("./commands/version.ts")).versionCommand,
  },
};

const LOADERS: ReadonlyMap<string, LoadCommand> = new Map(
  Object.values(COMMAND_LOADERS_BY_GROUP).flatMap((group) => Object.entries(group)),
);

/** The names of the commands. */
export const COMMAND_NAMES: readonly string[] = [...LOADERS.keys()];

/** Loads a command. Returns undefined if there is none of that name. */
export async function loadCommand(name: string): Promise<Command | undefined> {
  return await LOADERS.get(name)?.();
}

/** Loads all commands. */
export function loadCommands(): Promise<readonly Command[]> {
  return Promise.all(LOADERS.values().map((load) => load()));
}

/** Loads all commands, under their headings in the help. */
export function loadCommandGroups(): Promise<readonly CommandGroup[]> {
  return Promise.all(
    Object.entries(COMMAND_LOADERS_BY_GROUP).map(async ([title, loaders]) => ({
      title,
      commands: await Promise.all(Object.values(loaders).map((load) => load())),
    })),
  );
}
