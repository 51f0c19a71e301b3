// The grammar of JSON's arrays and objects (RFC 8259) as a table of transitions.
//
// A state is the offset of its row, so `TRANSITIONS[state + byte]` is the next one. The states of
// values exist twice, for elements and for members. Only brackets therefore need a stack.

/** The entries of the table that are no states. They are smaller than {@linkcode FIRST_STATE}. */
export const ACTION = {
  refuse: 0,
  skipSpace: 1,
  endNumber: 2,
  openArray: 3,
  openObject: 4,
  close: 5,
} as const;

const ROW_LENGTH = 256;

/** The smallest state. */
export const FIRST_STATE: number = ROW_LENGTH;

/** The part of the text that a state reads. An `escape`, and a number or literal (`word`), must go on. */
export type StateKind = "between" | "string" | "escape" | "word";

const STATES_MAX = 72;

/** The next state or the action, for each state and each byte of UTF-8. */
export const TRANSITIONS: Uint16Array = new Uint16Array(STATES_MAX * ROW_LENGTH);

const kinds: StateKind[] = ["between"];

/** Returns the kind of a state. */
export function kindOf(state: number): StateKind {
  return kinds[state / ROW_LENGTH]!;
}

const SPACE = " \t\n\r";
const DIGITS = "0123456789";

/** Adds a state that has the transitions of another, or none. */
function newState(kind: StateKind, like = 0): number {
  const state = (kinds.push(kind) - 1) * ROW_LENGTH;
  TRANSITIONS.set(TRANSITIONS.subarray(like, like + ROW_LENGTH), state);
  return state;
}

/** Sets the transition of a state for some characters, and returns that state. */
function on(state: number, characters: string, next: number): number {
  for (const character of characters) TRANSITIONS[state + character.charCodeAt(0)] = next;
  return state;
}

function betweenTokens(): number {
  return on(newState("between"), SPACE, ACTION.skipSpace);
}

/** Returns the state from which one character of each set leads to `after`. */
function sequence(kind: StateKind, sets: readonly string[], after: number): number {
  return sets.reduceRight((next, characters) => on(newState(kind), characters, next), after);
}

function addString(before: number, after: number): void {
  const inside = newState("string");
  const escape = newState("escape");
  on(before, '"', inside);
  TRANSITIONS.fill(inside, inside + " ".charCodeAt(0), inside + ROW_LENGTH);
  on(inside, '"', after);
  on(inside, "\\", escape);
  on(escape, '"\\/bfnrt', inside);
  on(escape, "u", sequence("escape", Array(4).fill(`${DIGITS}abcdefABCDEF`), inside));
}

/** A number has no mark at its end. So each state in which it may end has the transitions of `after`. */
function addNumber(before: number, after: number): void {
  const moreDigits = () => {
    const state = newState("between", after);
    return on(state, DIGITS, state);
  };
  const zero = newState("between", after);
  const [integer, fraction, exponent] = [moreDigits(), moreDigits(), moreDigits()];
  const minus = newState("word");
  const point = sequence("word", [DIGITS], fraction);
  const letterE = sequence("word", ["+-", DIGITS], exponent);
  on(letterE, DIGITS, exponent);
  on(before, "-", minus);
  for (const state of [before, minus]) {
    on(state, "0", zero);
    on(state, DIGITS.slice(1), integer);
  }
  for (const state of [zero, integer]) on(state, ".", point);
  for (const state of [zero, integer, fraction]) on(state, "eE", letterE);
  for (const state of [zero, integer, fraction, exponent]) on(state, SPACE, ACTION.endNumber);
}

function addValue(before: number, after: number): void {
  on(before, "[", ACTION.openArray);
  on(before, "{", ACTION.openObject);
  addString(before, after);
  addNumber(before, after);
  for (const [first, ...rest] of ["true", "false", "null"]) {
    on(before, first!, sequence("word", rest, after));
  }
}

/** The states at which a bracket enters an array or object. */
export interface Container {
  /** The state after its own opening bracket. */
  readonly first: number;
  /** The state after one of its values. */
  readonly afterValue: number;
}

function addArray(): Container {
  const [value, afterValue] = [betweenTokens(), betweenTokens()];
  on(afterValue, ",", value);
  on(afterValue, "]", ACTION.close);
  addValue(value, afterValue);
  return { first: on(newState("between", value), "]", ACTION.close), afterValue };
}

function addObject(): Container {
  const [name, afterName] = [betweenTokens(), betweenTokens()];
  const [value, afterValue] = [betweenTokens(), betweenTokens()];
  addString(name, afterName);
  on(afterName, ":", value);
  on(afterValue, ",", name);
  on(afterValue, "}", ACTION.close);
  addValue(value, afterValue);
  return { first: on(newState("between", name), "}", ACTION.close), afterValue };
}

/** The states of an array. */
export const ARRAY: Container = addArray();

/** The states of an object. */
export const OBJECT: Container = addObject();
