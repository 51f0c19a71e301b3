// Checks a history against everything that the store guarantees to its clients. A history is the
// list of the clients' requests, each with its start, its end and its outcome. The simulator calls
// `checkHistory` at the end of a run (`../workload/kv_workload.ts`).
//
// Most checks have a file of their own in this folder, which opens with the rule. This file runs
// them, and adds three rules:
//
// - The final keys, settings, roles, tokens and authors equal those of the model store after it has
//   replayed the log (I20, I43, I51).
// - The operations on each key are linearizable (I23).
// - Enough commands and reads got a response for the check to mean something.
//
// A violation:
// 1. A client's write is acknowledged, and no later command changes the key.
// 2. At the end of the run, the store lacks the key. That breaks I20.
//
// Exceptions:
// - A check is skipped if the caller does not supply its input.
// - Without the cluster's log, a request of unknown outcome may explain a difference from the model
//   store. Such a difference makes the verdict `undecided`, as does a search for a linearization
//   that gives up.

import type { AuthReader, Key, KvRecord } from "@raftkv/core/kv";
import { checkResponsesAgainstLog } from "./exactly_once.ts";
import { checkNoEffectBeforeRequest } from "./causality.ts";
import { checkKeyExpiryAndStoreDate, type SystemClocks } from "./deadlines.ts";
import { resolveUnknownOutcomes } from "./unknown_outcomes.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import { type JournalEntry, journalOf } from "./journal.ts";
import { KEY_MODEL, type KeyRequest, type KeyResponse, type KeyState } from "./key_model.ts";
import { partitionByKey } from "./partition_by_key.ts";
import { commandOf, isSame, type KvOperation } from "./kv_operation.ts";
import { checkLeaseTimes, checkNoRenewalAfterRevoke, type TrueTime } from "./leases.ts";
import {
  type Counterexample,
  DEFAULT_LIMITS,
  linearize,
  type SearchLimits,
} from "./linearizability.ts";
import { checkFencingTokens, type FencedWrite, type LockHolding } from "./locks.ts";
import { checkRealTime } from "./real_time.ts";
import type { ReferenceExpiry } from "./model_results.ts";
import type { ModelStore } from "./model_store.ts";
import { checkReads, replayAndCompareWithModel } from "./replay.ts";
import { checkReadsSumToTotal, type ConservedTotal } from "./bank.ts";
import { checkWatch, observedRevisions, type WatchRecord } from "./watch.ts";
import { describeOperation } from "./describe.ts";

/** Everything that was recorded about a run: the input of the checks. */
export interface HistoryAccount {
  /** The operations of all clients. */
  readonly history: readonly KvOperation[];
  /** The cluster's whole log. Default: a log rebuilt from the responses in `history`. */
  readonly journal?: readonly JournalEntry[];
  /** The watches, each with the messages that it received. */
  readonly watches?: readonly WatchRecord[];
  /** Each successful acquisition of a lock, with its fencing token. */
  readonly holdings?: readonly LockHolding[];
  /** The writes that succeeded with the fencing token of a lock. */
  readonly fencedWrites?: readonly FencedWrite[];
  /**
   * The key ranges whose values must always add up to the same total, like the accounts of a bank.
   */
  readonly totals?: readonly ConservedTotal[];
  /** The records of the store at the end of the run, sorted by key. */
  readonly finalRecords?: readonly KvRecord[];
  /** The store's access settings, roles, tokens and authors of keys at the end of the run. */
  readonly finalAuth?: AuthReader;
  /** The simulator's true time, against which the lifetimes of leases are checked. */
  readonly trueTime?: TrueTime;
  /** The nodes' system clocks, against which deadlines are checked. Ignored without `trueTime`. */
  readonly systemClocks?: SystemClocks;
}

/**
 * The least activity that a history must contain, so that it cannot pass because nothing happened.
 * With less, the verdict of {@linkcode checkHistory} is `refused`.
 */
interface HistoryMinimum {
  /** The least number of commands that must have received a response. */
  readonly commands: number;
  /** The least number of reads that must have received a response. */
  readonly reads: number;
}

/**
 * The options of {@linkcode checkHistory}: a limit on its search, and the least activity it
 * requires.
 */
interface HistoryLimits extends SearchLimits {
  /** The least activity that the history must contain. Default: one command and one read. */
  readonly minimum?: HistoryMinimum;
}

/** The result of {@linkcode checkHistory}. */
interface HistoryReport {
  /**
   * The overall result:
   *
   * - `accepted`: every check finished, and found no violation.
   * - `refused`: a rule was broken, or the history contains too little activity.
   * - `undecided`: no violation was found, but some check could not reach a result.
   */
  readonly verdict: "accepted" | "refused" | "undecided";
  /** The violations that the checks found. */
  readonly findings: readonly Finding[];
  /** One message for each check that could not reach a result, with the reason. */
  readonly undecided: readonly string[];
  /** The number of keys for which a linearization was searched. */
  readonly keysSearched: number;
  /** The leases that expired during the replay of the log. */
  readonly leasesExpired: readonly ReferenceExpiry[];
  /**
   * The number of key deadlines (absolute expiry dates of Deno KV keys) that passed during the
   * replay of the log. Keys of one write with the same deadline count once.
   */
  readonly deadlinesPassed: number;
}

/**
 * Checks the recorded requests and responses of a run against the store's guarantees, such as
 * linearizability. It runs the checks for which `account` contains the input. If the replay of the
 * log finds a difference, the checks that build on that replay are skipped.
 */
export function checkHistory(
  account: HistoryAccount,
  limits: HistoryLimits = DEFAULT_LIMITS,
): HistoryReport {
  const { history, watches = [], holdings = [], fencedWrites = [], totals = [] } = account;
  const vacuous = checkMinimumActivity(history, limits.minimum ?? { commands: 1, reads: 1 });
  const { journal } = account;
  const told = journal === undefined ? history : resolveUnknownOutcomes(history, journal);
  const parts = checkEachKeyLinearizable(told, limits);
  const log = replayAndCheckLog(account);
  const findings = [
    ...vacuous,
    ...checkRealTime(history, watches.flatMap(observedRevisions)),
    ...log.findings,
    ...parts.findings,
    ...checkFencingTokens(holdings, fencedWrites),
    ...totals.flatMap((total) => checkReadsSumToTotal(history, total)),
  ];
  const undecided = [...log.undecided, ...parts.undecided];
  const verdict = findings.length > 0 ? "refused" : undecided.length > 0 ? "undecided" : "accepted";
  const { keysSearched } = parts;
  return { verdict, findings, undecided, keysSearched, ...log.ended };
}

/** The findings of some of the checks, and the reasons why any of them could not reach a result. */
interface FindingsAndUndecidedReasons {
  readonly findings: readonly Finding[];
  readonly undecided: readonly string[];
}

/** Replays the log on the model store, and runs the checks that need the log or that store. */
function replayAndCheckLog(
  account: HistoryAccount,
): FindingsAndUndecidedReasons & {
  readonly ended: Pick<HistoryReport, "leasesExpired" | "deadlinesPassed">;
} {
  const { history, watches = [], trueTime, systemClocks: clocks } = account;
  const journal = account.journal ?? journalOf(history);
  const { store, places, findings: differences } = replayAndCompareWithModel(journal);
  const attribution = account.journal === undefined
    ? []
    : checkResponsesAgainstLog(history, journal);
  const named = [...attribution, ...checkNoRenewalAfterRevoke(journal)];
  const found = differences.length > 0 ? differences : [
    ...checkReads(history, store),
    // A log rebuilt from responses only guesses the positions of commands, so skip this check.
    ...account.journal === undefined ? [] : checkNoEffectBeforeRequest(history, places, watches),
    ...watches.flatMap((watch) => checkWatch(watch, store)),
    ...checkFinalRecords(store, account.finalRecords),
    ...account.finalAuth === undefined ? [] : checkFinalAuth(account.finalAuth, store),
    ...trueTime === undefined ? [] : checkLeaseTimes(journal, store, trueTime),
    ...trueTime && clocks
      ? checkKeyExpiryAndStoreDate(journal, store, { time: trueTime, clocks })
      : [],
  ];
  const ended = { leasesExpired: store.expiries, deadlinesPassed: store.passedDeadlines.length };
  const [first] = found;
  const unknown = history.filter((each) =>
    commandOf(each) !== null && each.outcome.kind === "unknown"
  );
  // A log rebuilt from responses lacks the requests of unknown outcome. If there are any, a
  // difference may be their effect, so it proves no violation.
  if (first === undefined || account.journal !== undefined || unknown.length === 0) {
    return { findings: [...named, ...found], undecided: [], ended };
  }
  const undecided = [
    `The order of revisions: one of ${unknown.length} requests of unknown outcome may explain ` +
    `this, or nothing may: ${first.evidence}`,
  ];
  return { findings: named, undecided, ended };
}

/** Searches for a linearization of the operations on each key. */
function checkEachKeyLinearizable(
  history: readonly KvOperation[],
  limits: SearchLimits,
): FindingsAndUndecidedReasons & { readonly keysSearched: number } {
  const findings: Finding[] = [];
  const undecided: string[] = [];
  const parts = partitionByKey(history);
  const places = new Map(history.map((operation) => [operation.id, revisionOf(operation)]));
  const likelyPlaceOf = ({ id }: { readonly id: number }) => places.get(id)!;
  for (const [key, part] of parts) {
    const search = linearize(part, KEY_MODEL, { ...limits, likelyPlaceOf });
    if (search.kind === "refused") {
      findings.push(describeKeyCounterexample(search.counterexample, { key, history }));
    } else if (search.kind === "gave_up") {
      undecided.push(
        `Key ${JSON.stringify(key)}: no order found in ${search.situations} situations`,
      );
    }
  }
  return { findings, undecided, keysSearched: parts.size };
}

/**
 * Returns the revision in an operation's response, as a hint for the search. A correct store
 * executes operations in the order of their revisions.
 */
function revisionOf({ outcome }: KvOperation): number {
  if (outcome.kind !== "answered") return Infinity;
  const { answer } = outcome;
  if (answer.kind === "read") return answer.revision;
  return answer.result.kind === "refused" ? 0 : answer.result.revision;
}

function checkMinimumActivity(history: readonly KvOperation[], minimum: HistoryMinimum): Finding[] {
  const answered = history.filter(({ outcome }) => outcome.kind === "answered");
  const reads = answered.filter((operation) => commandOf(operation) === null).length;
  const commands = answered.length - reads;
  if (reads >= minimum.reads && commands >= minimum.commands) return [];
  return [{
    rule: HISTORY_RULES.vacuous,
    evidence: `${commands} commands and ${reads} reads were answered; ` +
      `${minimum.commands} and ${minimum.reads} are too few to learn from`,
    operations: [],
  }];
}

/** Checks that acknowledged writes are still there at the end (I20). */
function checkFinalRecords(
  store: ModelStore,
  finalRecords: readonly KvRecord[] | undefined,
): Finding[] {
  if (finalRecords === undefined) return [];
  const expected = store.range({ start: "" as Key, end: null });
  if (isSame(expected, finalRecords)) return [];
  const found = new Map(finalRecords.map((record) => [record.key, record]));
  const wrong = expected.find((record) => !isSame(record, found.get(record.key)));
  const what = wrong === undefined
    ? "holds keys that nobody wrote"
    : `lacks ${JSON.stringify(wrong.key)} as of revision ${wrong.modRevision}`;
  return [{
    rule: HISTORY_RULES.acknowledged,
    evidence: `The store at the end ${what}`,
    operations: [],
  }];
}

/**
 * Describes the longest valid order of the operations on a key, and the operations that cannot come
 * next.
 */
function describeKeyCounterexample(
  counterexample: Counterexample<KeyState, KeyRequest, KeyResponse>,
  { key, history }: { readonly key: Key; readonly history: readonly KvOperation[] },
): Finding {
  const { order, state, candidates, due } = counterexample;
  const byId = new Map(history.map((operation) => [operation.id, operation]));
  const show = ({ id }: { readonly id: number }) => `    ${describeOperation(byId.get(id)!)}`;
  const others = candidates.filter(({ id }) => id !== due.id);
  const shown = order.slice(-SHOWN_OPERATIONS);
  return {
    rule: HISTORY_RULES.serializable,
    evidence: [
      `No order of the operations on ${JSON.stringify(key)} explains every answer.`,
      `  One that comes farthest, its last ${shown.length} of ${order.length}:`,
      ...shown.map(show),
      `  The key then holds ${describeKeyState(state)}.`,
      "  Next must come this, or one that was under way with it; none can:",
      show(due),
      ...others.map(show),
    ].join("\n"),
    operations: [...new Set([due, ...others, ...order.slice(-1)].map(({ id }) => id))],
  };
}

function describeKeyState(state: KeyState): string {
  if (state === null) return "nothing";
  const { value, version } = state;
  const shown = value.length > SHOWN_CHARACTERS ? `${value.slice(0, SHOWN_CHARACTERS)}…` : value;
  return `${JSON.stringify(shown)} (version ${version})`;
}

const SHOWN_OPERATIONS = 6;
const SHOWN_CHARACTERS = 24;

/**
 * Compares the store's final access settings, roles, tokens and key authors with the model store's.
 */
function checkFinalAuth(final: AuthReader, store: ModelStore): Finding[] {
  const { isEnabled, isAudited, roles, tokens } = store.auth;
  const { access, audit } = HISTORY_RULES;
  const written = new Set([...store.changes.values()].flat().map(({ key }) => key));
  const pairs: (readonly [rule: string, what: string, found: unknown, expected: unknown])[] = [
    [access, "the settings", [final.isEnabled, final.isAudited], [isEnabled, isAudited]],
    [access, "the roles", final.roles(), roles.toSorted(byName)],
    [access, "the tokens", final.tokens(), tokens.toSorted(byName)],
    ...[...written].map((key) => {
      return [audit, `the author of ${key}`, final.authorOf(key), store.authors.get(key)] as const;
    }),
  ];
  const wrong = pairs.find(([, , found, expected]) => !isSame(found, expected));
  if (wrong === undefined) return [];
  const [rule, what, found, expected] = wrong;
  const evidence = `The store at the end has ${JSON.stringify(found)} as ${what}, not ${
    JSON.stringify(expected)
  }`;
  return [{ rule, evidence, operations: [] }];
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
