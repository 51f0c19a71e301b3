// The types that do not fit an earlier release. A later release has promised each in its present form,
// or the type has always told programs not to implement it.

import { FIRST_RELEASE, SECOND_RELEASE, SEVENTH_RELEASE, THIRD_RELEASE } from "../release.ts";

/** Misfits with one reason. */
export interface Exception {
  /** The last release that they concern. They are allowed for it and for earlier ones. */
  readonly release: string;
  readonly reason: string;
  /** The places at which a program reads something else. */
  readonly read?: readonly string[];
  /** The places at which it must supply something else. */
  readonly supply?: readonly string[];
}

const NEW_MEMBER = "Later programs read the member without a check, so it cannot be optional.";

const SHAPES = ["Continued", "Folder.count", "Folder.prefix", "ScanPage....", "ScanPage.items"];
const QUERIES = [
  "folder.query....",
  "folder.query.delimiter",
  "search.query....",
  "snapshot.query",
];

export const EXCEPTIONS: readonly Exception[] = [{
  release: SEVENTH_RELEASE,
  reason: "Its doc comment in that release says that new methods join it. Fakes implement Client.",
  supply: ["ConnectedClient.namespace"],
}, {
  release: THIRD_RELEASE,
  reason: NEW_MEMBER,
  supply: [
    "ApplyContext.version",
    "BackupSummary.sha256",
    "Client.observe",
    "Client.sizes",
    "MachineNode.awaitState",
    "ReplicatedStateMachine.version",
    "RunningMachine.version",
    "RunningNode.handler",
    "ScheduledBackup.storeId",
    "SchemaError.key",
  ],
}, {
  release: THIRD_RELEASE,
  reason: "Later programs pass booleans and lists, so who reads the settings back gets those too.",
  read: ["OpenOptions.settings"],
}, {
  release: THIRD_RELEASE,
  reason: "Later programs mount it in any copy of Hono, and each copy accepts only its own class.",
  read: ["RunningNode.app"],
}, {
  release: THIRD_RELEASE,
  reason: "A subclass had the name of its parent. Later programs tell it by its own.",
  read: ["DecodeError.name", "InvariantViolation.name"],
  supply: ["DecodeError.name", "InvariantViolation.name"],
}, {
  release: THIRD_RELEASE,
  reason: "The tables of the API group their fields differently. The requests and responses fit.",
  read: [
    ...SHAPES.flatMap((row) => [`SHAPES.${row}`, `STORE_SHAPES.${row}`]),
    ...QUERIES.flatMap((row) => [`OPERATIONS.${row}`, `STORE_OPERATIONS.${row}`]),
    "CLUSTER_SHAPES.BackupFailure",
    "CLUSTER_SHAPES.Backups",
    "CLUSTER_SHAPES.Event",
    "CLUSTER_SHAPES.LastBackup",
    "SHAPES.Event",
  ],
}, {
  release: THIRD_RELEASE,
  reason:
    "The list names what this simulator can reach. The simulator of whole nodes covers healing.",
  read: ["WORLD_MARKS"],
  supply: ["WorldMark"],
}, {
  release: THIRD_RELEASE,
  reason: "Later handlers take the delivery, so an implementation of the method must pass it.",
  read: ["DenoKv.listenQueue"],
}, {
  release: THIRD_RELEASE,
  reason: "The symbol was only declared: a program that used it as a value did not start.",
  read: ["@raftkv/core brand", "@raftkv/core/raft brand"],
}, {
  release: SECOND_RELEASE,
  reason: "The method always rejected, and the type of its messages was `never`.",
  supply: ["DenoKv.listenQueue"],
}, {
  release: SECOND_RELEASE,
  reason: NEW_MEMBER,
  supply: [
    "Auth.bindCertificate",
    "DenoKv.failedMessages",
    "DenoKv.queueStats",
    "HistoryReport.deadlinesPassed",
    "KvView.lastChange",
    "KvView.times",
    "Mesh.closeOutdated",
    "MessageCodec.encodeInSteps",
    "Plan.isHeavy",
    "Plan.quota",
    "RunningNode.app",
  ],
}, {
  release: FIRST_RELEASE,
  reason: NEW_MEMBER,
  supply: [
    "Comparable.isUnchanged",
    "FaultState.setBack",
    "GreetingOutcome.isProven",
    "GreetingOutcome.peer",
    "GreetingOutcome.version",
    "Identity.run",
    "Kept.bytes",
    "Kept.raw",
    "Kv.auth",
    "Mesh.versionOf",
    "Opener.openKv",
  ],
}, {
  release: FIRST_RELEASE,
  reason: "Later programs pass more values, so an implementation or a reader gets those too.",
  read: [
    "Comparable.value",
    "ElectOptions.value",
    "FailureRow.status",
    "Input.isTraced",
    "Kv.put",
    "Kv.update",
    "Told.isTraced",
  ],
}, {
  release: FIRST_RELEASE,
  reason: "A repeated call adds its operations. The first call has the same type as before.",
  read: ["Txn.else", "Txn.then"],
  supply: ["Txn.else", "Txn.then"],
}, {
  release: FIRST_RELEASE,
  reason: "Later implementations read a third argument, so a caller must pass it.",
  read: ["Judge"],
  supply: ["Judge"],
}, {
  release: FIRST_RELEASE,
  reason: 'No link has the phase "idle", and later programs that list all phases lack it.',
  supply: ["LinkPhase"],
}];
