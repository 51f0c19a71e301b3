// Checks a history of the store against all that it promises its clients. Most checks have a file
// of their own in this folder, which opens with the rule.

import type { AuthReader, Key, KvRecord } from "@raftkv/core/kv";
import { checkAttribution } from "./exactly_once.ts";
import { checkCausality } from "./causality.ts";
import { checkDeadlines, type SystemClocks } from "./deadlines.ts";
import { resolveUnknownOutcomes } from "./unknown_outcomes.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import { type JournalEntry, journalOf } from "./journal.ts";
import { KEY_MODEL, type KeyRequest, type KeyResponse, type KeyState } from "./key_model.ts";
import { partitionByKey } from "./partition_by_key.ts";
import { commandOf, isSame, type KvOperation } from "./kv_operation.ts";
import { checkLeaseTimes, checkRenewals, type TrueTime } from "./leases.ts";
import {
  type Counterexample,
  DEFAULT_LIMITS,
  linearize,
  type SearchLimits,
} from "./linearizability.ts";
import { checkLocks, type FencedWrite, type LockHolding } from "./locks.ts";
import { checkRealTime } from "./real_time.ts";
import type { ReferenceExpiry } from "./model_results.ts";
import type { ModelStore } from "./model_store.ts";
import { checkReads, replay } from "./replay.ts";
import { checkBalance, type ConservedTotal } from "./bank.ts";
import { checkWatch, observationsOf, type WatchRecord } from "./watch.ts";
import { describeOperation } from "./describe.ts";

/** All that is known of what happened. */
export interface HistoryAccount {
  /** Operations of clients. */
  readonly history: readonly KvOperation[];
  /** The whole log; what clients know of it, if not given. */
  readonly journal?: readonly JournalEntry[];
  /** Events that watches delivered. */
  readonly watches?: readonly WatchRecord[];
  /** Holders of locks. */
  readonly holdings?: readonly LockHolding[];
  /** Writes under a lock. */
  readonly fencedWrites?: readonly FencedWrite[];
  /** Sums that must not change. */
  readonly totals?: readonly ConservedTotal[];
  /** Content of the store at the end, in the order of the keys. */
  readonly finalRecords?: readonly KvRecord[];
  /** Settings, roles, tokens and authors at the end. */
  readonly finalAuth?: AuthReader;
  /** True time, for leases. */
  readonly trueTime?: TrueTime;
  /** The system clocks, for deadlines. It needs `trueTime`. */
  readonly systemClocks?: SystemClocks;
}

/** Least content of a history that the check requires. */
export interface HistoryMinimum {
  /** Answered commands. */
  readonly commands: number;
  /** Answered reads. */
  readonly reads: number;
}

/** Options of a check. */
export interface HistoryLimits extends SearchLimits {
  /** At least one command and one read if not given. */
  readonly minimum?: HistoryMinimum;
}

/** Result of a check. */
export interface HistoryReport {
  /**
   * `accepted`: every promise was checked and kept. `refused`: one was broken, or too little
   * happened. `undecided`: none is known to be broken, but not all could be checked.
   */
  readonly verdict: "accepted" | "refused" | "undecided";
  /** The promises that were broken. */
  readonly findings: readonly Finding[];
  /** Parts that could not be checked, and the reasons. */
  readonly undecided: readonly string[];
  /** Number of keys for which an order was searched. */
  readonly keysSearched: number;
  /** The leases that the time of the log has ended. */
  readonly leasesExpired: readonly ReferenceExpiry[];
  /** Number of deadlines that have passed. */
  readonly deadlinesPassed: number;
}

/** Checks everything that the account allows to check. */
export function checkHistory(
  account: HistoryAccount,
  limits: HistoryLimits = DEFAULT_LIMITS,
): HistoryReport {
  const { history, watches = [], holdings = [], fencedWrites = [], totals = [] } = account;
  const vacuous = checkMinimum(history, limits.minimum ?? { commands: 1, reads: 1 });
  const { journal } = account;
  const told = journal === undefined ? history : resolveUnknownOutcomes(history, journal);
  const parts = checkParts(told, limits);
  const log = checkLog(account);
  const findings = [
    ...vacuous,
    ...checkRealTime(history, watches.flatMap(observationsOf)),
    ...log.findings,
    ...parts.findings,
    ...checkLocks(holdings, fencedWrites),
    ...totals.flatMap((total) => checkBalance(history, total)),
  ];
  const undecided = [...log.undecided, ...parts.undecided];
  const verdict = findings.length > 0 ? "refused" : undecided.length > 0 ? "undecided" : "accepted";
  const { keysSearched } = parts;
  return { verdict, findings, undecided, keysSearched, ...log.ended };
}

/** Result of one part of a check. */
interface PartialReport {
  readonly findings: readonly Finding[];
  readonly undecided: readonly string[];
}

function checkLog(
  account: HistoryAccount,
): PartialReport & { readonly ended: Pick<HistoryReport, "leasesExpired" | "deadlinesPassed"> } {
  const { history, watches = [], trueTime, systemClocks: clocks } = account;
  const journal = account.journal ?? journalOf(history);
  const { store, places, findings: differences } = replay(journal);
  const attribution = account.journal === undefined ? [] : checkAttribution(history, journal);
  const named = [...attribution, ...checkRenewals(journal)];
  const found = differences.length > 0 ? differences : [
    ...checkReads(history, store),
    // Without the log, the positions of commands are guesses.
    ...account.journal === undefined ? [] : checkCausality(history, places, watches),
    ...watches.flatMap((watch) => checkWatch(watch, store)),
    ...checkFinal(store, account.finalRecords),
    ...account.finalAuth === undefined ? [] : checkFinalAuth(account.finalAuth, store),
    ...trueTime === undefined ? [] : checkLeaseTimes(journal, store, trueTime),
    ...trueTime && clocks ? checkDeadlines(journal, store, { time: trueTime, clocks }) : [],
  ];
  const ended = { leasesExpired: store.expiries, deadlinesPassed: store.passedDeadlines.length };
  const [first] = found;
  const unknown = history.filter((each) =>
    commandOf(each) !== null && each.outcome.kind === "unknown"
  );
  // Without the log, a request without an answer may be missing.
  if (first === undefined || account.journal !== undefined || unknown.length === 0) {
    return { findings: [...named, ...found], undecided: [], ended };
  }
  const undecided = [
    `The order of revisions: one of ${unknown.length} requests of unknown outcome may explain ` +
    `this, or nothing may: ${first.evidence}`,
  ];
  return { findings: named, undecided, ended };
}

function checkParts(
  history: readonly KvOperation[],
  limits: SearchLimits,
): PartialReport & { readonly keysSearched: number } {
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

/** Returns the revision in an answer: if all is well, the store's order is that of revisions. */
function revisionOf({ outcome }: KvOperation): number {
  if (outcome.kind !== "answered") return Infinity;
  const { answer } = outcome;
  if (answer.kind === "read") return answer.revision;
  return answer.result.kind === "refused" ? 0 : answer.result.revision;
}

function checkMinimum(history: readonly KvOperation[], minimum: HistoryMinimum): Finding[] {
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
function checkFinal(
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

/** Says how far the operations on a key can be explained, and which one cannot. */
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
      `  The key then holds ${describeState(state)}.`,
      "  Next must come this, or one that was under way with it; none can:",
      show(due),
      ...others.map(show),
    ].join("\n"),
    operations: [...new Set([due, ...others, ...order.slice(-1)].map(({ id }) => id))],
  };
}

function describeState(state: KeyState): string {
  if (state === null) return "nothing";
  const { value, version } = state;
  const shown = value.length > SHOWN_CHARACTERS ? `${value.slice(0, SHOWN_CHARACTERS)}…` : value;
  return `${JSON.stringify(shown)} (version ${version})`;
}

const SHOWN_OPERATIONS = 6;
const SHOWN_CHARACTERS = 24;

/** Compares the final settings, roles, tokens and authors with the reference store. */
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
