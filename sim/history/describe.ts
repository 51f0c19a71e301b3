// Formats operations, requests and results as one line of text each. The checks in this folder use
// these lines as evidence of a violation, and `timeline.ts` uses them as labels.

import {
  type Command,
  type CommandResult,
  type Compare,
  type EtcdCompare,
  type EtcdOperation,
  type EtcdTxn,
  type Key,
  keyAfter,
  type KeyRange,
  type KvRecord,
  type Operation as Step,
  type OperationResult,
  type TxnRequest,
} from "@raftkv/core/kv";
import { isRepeated, type KvAnswer, type KvOperation, type KvRequest } from "./kv_operation.ts";

/** Describes an operation in one line: its client, start and end times, request and result. */
export function describeOperation(operation: KvOperation): string {
  const { id, client, invoked, ended, request } = operation;
  const end = ended === null ? "…" : `${roundToTenth(ended.timeMs)}`;
  const time = `[${roundToTenth(invoked.timeMs)}..${end} ms]`;
  return `#${id} ${client} ${time} ${describeRequest(request)} -> ${describeOutcome(operation)}`;
}

/** Describes a command or a read in one line of text for a person. */
export function describeRequest(request: KvRequest): string {
  if (request.kind !== "read") return `${describeCommand(request)}${describeRetryKey(request)}`;
  const { revision, isLinearizable, limit } = request;
  const at = revision === null ? "" : ` at revision ${revision}`;
  const isWhole = limit === Infinity || request.end === keyAfter(request.start);
  const most = isWhole ? "" : ` first ${limit} of`;
  return `${isLinearizable ? "read" : "stale read"}${most} ${describeRange(request)}${at}`;
}

/** Describes an operation's outcome: its response, or that it failed, or that it is unknown. */
export function describeOutcome({ outcome }: KvOperation): string {
  switch (outcome.kind) {
    case "failed":
      return "not carried out";
    case "unknown":
      return "unknown";
    case "answered":
      return describeResponse(outcome.answer);
  }
}

/** Describes the result of a command in one line of text for a person. */
export function describeResult(result: CommandResult): string {
  return `${describeOriginalResult(result)}${isRepeated(result) ? " (replayed)" : ""}`;
}

function describeOriginalResult(result: CommandResult): string {
  switch (result.kind) {
    case "committed": {
      const { revision, succeeded, results } = result;
      return `revision ${revision}${succeeded ? "" : " else"}: ${
        results.map(describeStepResult).join(", ")
      }`;
    }
    case "refused":
      return `refused: ${result.reason}`;
    case "session_opened":
      return `session ${result.session}`;
    case "compacted":
      return `compacted to ${result.compactRevision}`;
    case "maintained":
      return `maintained at revision ${result.revision}`;
    case "lease_granted":
    case "lease_renewed":
      return `${result.kind} ${result.lease} for ${result.ttlMs} ms`;
    case "lease_revoked":
      return `lease_revoked ${result.lease} with ${result.deleted} keys`;
  }
}

function describeResponse(answer: KvAnswer): string {
  if (answer.kind === "applied") return describeResult(answer.result);
  const records = answer.records.map(describeRecord);
  const by = answer.proof === undefined ? "" : ` by ${answer.proof}`;
  const shown = records.length === 0 ? "nothing" : records.join(", ");
  return `revision ${answer.revision}${by}: ${shown}`;
}

function describeRetryKey(command: Command): string {
  const once = "once" in command ? command.once : undefined;
  if (once === undefined) return "";
  return "session" in once
    ? ` (session ${once.session}/${once.sequence})`
    : ` (key ${once.idempotencyKey})`;
}

function describeCommand(command: Command): string {
  switch (command.kind) {
    case "auth":
      return command.change.kind;
    case "commit":
      return describeBranches(command);
    case "etcd_txn":
      return `as etcd: ${describeBranches(command)}`;
    case "etcd_compact":
      return `as etcd: compact to ${command.revision}`;
    case "raise_revision":
      return `raise the revision to ${command.revision}`;
    case "atomic_write":
      return command.mutations.map(({ kind, key }) => `${kind} ${describeKey(key)}`).join(", ");
    case "open_session":
      return "open session";
    case "compact":
      return `compact to ${command.revision}`;
    case "set_version":
      return `set version ${command.version}`;
    case "set_quotas":
      return `set quotas ${command.quotas.map(({ id, bytes }) => `${id}=${bytes}`).join(", ")}`;
    case "set_store_id":
      return `set store id ${command.id}`;
    case "set_time":
      return `set time to ${command.timeMs} as of revision ${command.revision}`;
    case "maintain":
      return `maintain, compact to ${command.compactRevision}`;
    case "lease_grant":
    case "etcd_lease_grant":
      return `grant lease ${command.lease} for ${command.ttlMs} ms`;
    case "lease_keep_alive":
      return `renew lease ${command.lease}`;
    case "lease_revoke":
      return `revoke lease ${command.lease}`;
  }
}

function describeBranches(
  { compares = [], operations, otherwise = [] }: TxnRequest | EtcdTxn,
): string {
  const steps = operations.map(describeStep).join(", ") || "nothing";
  if (compares.length === 0) return steps;
  const rest = otherwise.length === 0 ? "" : ` else ${otherwise.map(describeStep).join(", ")}`;
  return `if ${compares.map(describeCompare).join(" and ")} then ${steps}${rest}`;
}

function describeCompare(compare: Compare | EtcdCompare): string {
  const { target, relation } = compare;
  const operand = compare.target === "value" ? describeValue(compare.operand) : compare.operand;
  return `${target} of ${describeRange(compare)} ${relation} ${operand}`;
}

function describeStep(step: Step | EtcdOperation): string {
  switch (step.kind) {
    case "put": {
      const lease = !step.lease ? "" : ` with lease ${step.lease}`;
      const ttl = "ttlMs" in step ? ` for ${step.ttlMs} ms` : "";
      return `put ${describeKey(step.key)} = ${describeValue(step.value)}${lease}${ttl}`;
    }
    case "delete":
    case "get":
      return `${step.kind} ${describeKey(step.key)}`;
    case "increment":
      return `add ${step.delta} to ${describeKey(step.key)}`;
    case "delete_range":
    case "range":
      return `${step.kind === "range" ? "range" : "delete"} ${describeRange(step)}`;
    case "commit":
      return `(${describeBranches(step)})`;
  }
}

function describeStepResult(result: OperationResult): string {
  switch (result.kind) {
    case "put":
      return `version ${result.version}`;
    case "increment":
      return `${result.value} (version ${result.version})`;
    case "delete":
      return `${result.deleted} deleted`;
    case "get":
      return result.record === null ? "nothing" : describeRecord(result.record);
    case "range":
      return `[${result.records.map(describeRecord).join(", ")}] of ${result.count}`;
    case "commit":
      return `(${result.succeeded ? "" : "else "}${
        result.results.map(describeStepResult).join(", ")
      })`;
  }
}

function describeRecord({ key, value, modRevision, version }: KvRecord): string {
  return `${describeKey(key)} = ${
    describeValue(value)
  } (revision ${modRevision}, version ${version})`;
}

function describeRange({ start, end }: KeyRange): string {
  if (end === keyAfter(start)) return describeKey(start);
  return `[${describeKey(start)}, ${end === null ? "end" : describeKey(end)})`;
}

/** Formats a value. A long value is cut short, and followed by its length. */
function describeValue(value: Uint8Array): string {
  const shown = String.fromCharCode(...value.subarray(0, SHOWN_VALUE_BYTES_MAX));
  const rest = value.length > SHOWN_VALUE_BYTES_MAX ? `… (${value.length} bytes)` : "";
  return `${describeKey(shown as Key)}${rest}`;
}

function describeKey(key: Key): string {
  const rest = key.length > SHOWN_KEY_BYTES_MAX ? `… (${key.length} bytes)` : "";
  return `${JSON.stringify(key.slice(0, SHOWN_KEY_BYTES_MAX))}${rest}`;
}

function roundToTenth(timeMs: number): number {
  return Math.round(timeMs * 10) / 10;
}

const SHOWN_VALUE_BYTES_MAX = 24;
const SHOWN_KEY_BYTES_MAX = 64;
