// A sequential model of one key: the states that the key can have after an operation, given the
// operation's response. `check_history.ts` hands it to the search in `linearizability.ts`, with the
// operations that `partition_by_key.ts` has extracted for the key.
//
// It is separate from `ModelStore`, which follows one known log. The search knows no log. It tries
// many orders, and needs small states that it can compare and backtrack to.

import {
  type Compare,
  INT64_MAX,
  INT64_MIN,
  keyFromBytes,
  type KvRecord,
  type Operation as Step,
  type OperationResult,
} from "@raftkv/core/kv";
import type { Model } from "./linearizability.ts";
import type { Operation } from "./operation.ts";

/** The state of a key: its value and version, or null if the key does not exist. */
export type KeyState = null | {
  /** The value, as a string with one character for each byte. */
  readonly value: string;
  /** The number of writes since the key was created. */
  readonly version: number;
};

/** The part of a transaction or read that concerns one key. */
export interface KeyRequest {
  /** The comparisons on this key that the model can evaluate. */
  readonly compares: readonly Compare[];
  /**
   * Whether the transaction has further comparisons, which the model cannot evaluate: those of
   * other keys, of ranges, of revisions or of leases. Any of them may have failed.
   */
  readonly dependsOnOthers: boolean;
  /** The steps on this key if all comparisons hold. */
  readonly operations: readonly KeyStep[];
  /** The steps on this key if a comparison fails. */
  readonly otherwise: readonly KeyStep[];
}

/** One step of an operation, as far as it concerns the key. */
export type KeyStep =
  | {
    /** A write or a read of the key. */
    readonly kind: "step";
    readonly step: KeyChange;
    /** The step's result; null if the response does not contain it. */
    readonly result: OperationResult | null;
  }
  | {
    /** A nested transaction, with comparisons and branches of its own. */
    readonly kind: "nested";
    /** The part of the nested transaction that concerns the key. */
    readonly request: KeyRequest;
    /** The branch that the store took; null if the response does not say. */
    readonly answer: KeyResponse | null;
  };

/** A write or a read of one key. */
export type KeyChange = Extract<Step, { kind: "put" | "delete" | "get" | "increment" }>;

/** Tells which branch of a transaction the store took. */
export interface KeyResponse {
  /** Whether all comparisons of the transaction were true. */
  readonly succeeded: boolean;
}

/** The part of an operation that concerns one key. */
export type KeyOperation = Operation<KeyRequest, KeyResponse>;

/** The model of one key, which does not exist at first. */
export const KEY_MODEL: Model<KeyState, KeyRequest, KeyResponse> = {
  initial: null,
  fingerprint: (state) => state === null ? "" : `${state.version}:${state.value}`,
  step: (state, { request, outcome }) =>
    possibleStatesAfterRequest(state, request, outcome.kind === "answered" ? outcome.answer : null),
};

/** Converts a value to a string with one character for each byte, as `KeyState` stores it. */
export function toByteString(value: Uint8Array): string {
  if (value.length < 256) return keyFromBytes(value);
  const text = VALUE_TEXT_CACHE.get(value) ?? keyFromBytes(value);
  VALUE_TEXT_CACHE.set(value, text);
  return text;
}

/** Caches the strings of long values, because a search converts each of them many times. */
const VALUE_TEXT_CACHE = new WeakMap<Uint8Array, string>();

function possibleStatesAfterRequest(
  state: KeyState,
  request: KeyRequest,
  answer: KeyResponse | null,
): readonly KeyState[] {
  const holds = request.compares.every((compare) => isCompareTrue(state, compare));
  const canSucceed = holds && answer?.succeeded !== false;
  const canFail = (!holds || request.dependsOnOthers) && answer?.succeeded !== true;
  return [
    ...(canSucceed ? statesAfterSteps(state, request.operations) : []),
    ...(canFail ? statesAfterSteps(state, request.otherwise) : []),
  ];
}

function statesAfterSteps(state: KeyState, steps: readonly KeyStep[]): readonly KeyState[] {
  let states: readonly KeyState[] = [state];
  for (const step of steps) {
    states = states.flatMap((before) =>
      step.kind === "nested"
        ? possibleStatesAfterRequest(before, step.request, step.answer)
        : stateAfterStepIfConsistent(before, step) ?? []
    );
  }
  return states;
}

/**
 * Returns the state after one step, or null if the step cannot have produced its result in `state`.
 * The state is wrapped in an array, because null is a valid state too.
 */
function stateAfterStepIfConsistent(
  state: KeyState,
  { step, result }: Extract<KeyStep, { kind: "step" }>,
): readonly [KeyState] | null {
  switch (step.kind) {
    case "get":
      return result?.kind === "get" && !isRecordEqualToState(state, result.record) ? null : [state];
    case "delete": {
      if (result?.kind !== "delete") return [null];
      const [shown = null] = result.prevKvs ?? [];
      const isRight = result.deleted === (state === null ? 0 : 1) &&
        (result.prevKvs === undefined || isRecordEqualToState(state, shown));
      return isRight ? [null] : null;
    }
    case "put": {
      const version = (state?.version ?? 0) + 1;
      const isWrong = result?.kind === "put" && (result.version !== version ||
        (result.prevKv !== undefined && !isRecordEqualToState(state, result.prevKv)));
      return isWrong ? null : [{ value: toByteString(step.value), version }];
    }
    case "increment": {
      const before = state === null ? 0n : parseInteger(state.value);
      if (before === null) return null;
      const value = before + step.delta;
      if (value < (step.min ?? INT64_MIN) || value > (step.max ?? INT64_MAX)) return null;
      const version = (state?.version ?? 0) + 1;
      const isWrong = result?.kind === "increment" &&
        (result.version !== version || result.value !== value);
      return isWrong ? null : [{ value: `${value}`, version }];
    }
  }
}

/** Whether a record in a response has the value and version of `state`, or both are null. */
function isRecordEqualToState(state: KeyState, record: KvRecord | null): boolean {
  if (state === null || record === null) return state === record;
  return state.version === record.version && state.value === toByteString(record.value);
}

function parseInteger(value: string): bigint | null {
  return /^-?\d{1,19}$/.test(value) ? BigInt(value) : null;
}

function isCompareTrue(state: KeyState, compare: Compare): boolean {
  const { relation } = compare;
  switch (compare.target) {
    case "value":
      return state !== null && isRelationTrue(state.value, relation, toByteString(compare.operand));
    case "version":
      return isRelationTrue(state?.version ?? 0, relation, compare.operand);
    case "count":
      return isRelationTrue(state === null ? 0 : 1, relation, compare.operand);
    case "create":
    case "mod":
    case "lease":
      throw new TypeError(`Cannot compare the ${compare.target} of a key: Its state has none`);
  }
}

/** Whether the comparison `left relation right` is true. */
export function isRelationTrue<T>(left: T, relation: Compare["relation"], right: T): boolean {
  switch (relation) {
    case "=":
      return left === right;
    case "!=":
      return left !== right;
    case "<":
      return left < right;
    case ">":
      return left > right;
  }
}
