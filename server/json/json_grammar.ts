// The grammar of JSON's arrays and objects (RFC 8259) as a table of transitions.
//
// A state is the offset of its row, so `TRANSITIONS[state + byte]` is the next one. The states of
// values exist twice, for elements and for members. Only brackets therefore need a stack.

/**
 * The entries of the transition table that are actions instead of states. They are smaller than
 * {@linkcode LOWEST_PARSER_STATE}.
 */
export const PARSER_ACTION = {
  refuse: 0,
  skipSpace: 1,
  endNumber: 2,
  openArray: 3,
  openObject: 4,
  close: 5,
} as const;

const TRANSITIONS_PER_STATE = 256;

/** The smallest number that is a state. Smaller entries of the transition table are actions. */
export const LOWEST_PARSER_STATE: number = TRANSITIONS_PER_STATE;

/**
 * Where in the JSON text a state is: between tokens, in a string, in an escape, or in an incomplete
 * number or literal (`word`).
 */
type StateKind = "between" | "string" | "escape" | "word";

const STATES_MAX = 72;

/** The next state or the action, for each state and each byte of UTF-8. */
export const TRANSITIONS: Uint16Array = new Uint16Array(STATES_MAX * TRANSITIONS_PER_STATE);

const stateKinds: StateKind[] = ["between"];

export function kindOfState(state: number): StateKind {
  return stateKinds[state / TRANSITIONS_PER_STATE]!;
}

const WHITESPACE_CHARACTERS = " \t\n\r";
const DIGITS = "0123456789";

/**
 * Adds a state to the table. It starts with a copy of the transitions of the state `like`, or with
 * none.
 */
function newState(kind: StateKind, like = 0): number {
  const state = (stateKinds.push(kind) - 1) * TRANSITIONS_PER_STATE;
  TRANSITIONS.set(TRANSITIONS.subarray(like, like + TRANSITIONS_PER_STATE), state);
  return state;
}

/** Makes each of the characters lead from `state` to `next`. Returns `state`. */
function setTransition(state: number, characters: string, next: number): number {
  for (const character of characters) TRANSITIONS[state + character.charCodeAt(0)] = next;
  return state;
}

function newBetweenTokensState(): number {
  return setTransition(newState("between"), WHITESPACE_CHARACTERS, PARSER_ACTION.skipSpace);
}

/**
 * Adds a chain of states that reads one character of each set in turn, and then leads to `after`.
 * Returns its first state.
 */
function addStateChain(kind: StateKind, sets: readonly string[], after: number): number {
  return sets.reduceRight(
    (next, characters) => setTransition(newState(kind), characters, next),
    after,
  );
}

function addStringStates(before: number, after: number): void {
  const inside = newState("string");
  const escape = newState("escape");
  setTransition(before, '"', inside);
  TRANSITIONS.fill(inside, inside + " ".charCodeAt(0), inside + TRANSITIONS_PER_STATE);
  setTransition(inside, '"', after);
  setTransition(inside, "\\", escape);
  setTransition(escape, '"\\/bfnrt', inside);
  setTransition(
    escape,
    "u",
    addStateChain("escape", Array(4).fill(`${DIGITS}abcdefABCDEF`), inside),
  );
}

/**
 * Adds the states that read a number. A number has no terminator, so each state in which it may end
 * also has the transitions of `after`.
 */
function addNumberStates(before: number, after: number): void {
  const moreDigits = () => {
    const state = newState("between", after);
    return setTransition(state, DIGITS, state);
  };
  const zero = newState("between", after);
  const [integer, fraction, exponent] = [moreDigits(), moreDigits(), moreDigits()];
  const minus = newState("word");
  const point = addStateChain("word", [DIGITS], fraction);
  const letterE = addStateChain("word", ["+-", DIGITS], exponent);
  setTransition(letterE, DIGITS, exponent);
  setTransition(before, "-", minus);
  for (const state of [before, minus]) {
    setTransition(state, "0", zero);
    setTransition(state, DIGITS.slice(1), integer);
  }
  for (const state of [zero, integer]) setTransition(state, ".", point);
  for (const state of [zero, integer, fraction]) setTransition(state, "eE", letterE);
  for (const state of [zero, integer, fraction, exponent]) {
    setTransition(state, WHITESPACE_CHARACTERS, PARSER_ACTION.endNumber);
  }
}

function addValueStates(before: number, after: number): void {
  setTransition(before, "[", PARSER_ACTION.openArray);
  setTransition(before, "{", PARSER_ACTION.openObject);
  addStringStates(before, after);
  addNumberStates(before, after);
  for (const [first, ...rest] of ["true", "false", "null"]) {
    setTransition(before, first!, addStateChain("word", rest, after));
  }
}

/** The parser states that brackets lead to inside an array or object. */
interface ContainerStates {
  /** The state right after the opening bracket of the array or object. */
  readonly first: number;
  /** The state after one of its elements or member values. */
  readonly afterValue: number;
}

function addArrayStates(): ContainerStates {
  const [value, afterValue] = [newBetweenTokensState(), newBetweenTokensState()];
  setTransition(afterValue, ",", value);
  setTransition(afterValue, "]", PARSER_ACTION.close);
  addValueStates(value, afterValue);
  return { first: setTransition(newState("between", value), "]", PARSER_ACTION.close), afterValue };
}

function addObjectStates(): ContainerStates {
  const [name, afterName] = [newBetweenTokensState(), newBetweenTokensState()];
  const [value, afterValue] = [newBetweenTokensState(), newBetweenTokensState()];
  addStringStates(name, afterName);
  setTransition(afterName, ":", value);
  setTransition(afterValue, ",", name);
  setTransition(afterValue, "}", PARSER_ACTION.close);
  addValueStates(value, afterValue);
  return { first: setTransition(newState("between", name), "}", PARSER_ACTION.close), afterValue };
}

/** The states of an array. */
export const ARRAY_STATES: ContainerStates = addArrayStates();

/** The states of an object. */
export const OBJECT_STATES: ContainerStates = addObjectStates();
