// Functions that find where a single JSON token (RFC 8259) ends in a text.

/** The result of {@linkcode numberEnd} if there is no number. */
export const NO_NUMBER = -1;

/** A range of positions in the text, from `from` up to but not including `until`. */
interface TextRange {
  readonly from: number;
  readonly until: number;
}

/** Returns the first position without white space, at most `until`. */
export function skipWhitespace(text: string, { from, until }: TextRange): number {
  let at = from;
  for (; at < until; at++) {
    const code = text.charCodeAt(at);
    if (code !== SPACE && code !== LINE_FEED && code !== CARRIAGE_RETURN && code !== TAB) break;
  }
  return at;
}

/**
 * Scans the inside of a JSON string, and returns the position of the closing quote or of the first
 * invalid character. It stops at `until`, or after an escape that crosses `until`.
 */
export function stringContentEnd(text: string, { from, until }: TextRange): number {
  let at = from;
  let plain = 0;
  while (at < until) {
    const code = text.charCodeAt(at);
    if (code === BACKSLASH) {
      const size = escapeSize(text, at);
      if (size === 0) return at;
      at += size;
      plain = 0;
    } else if (!(code >= SPACE) || code === QUOTE) {
      // The closing quote, a control character, or the end of the text (where `code` is NaN).
      return at;
    } else if (++plain < CHARACTERS_BEFORE_REGEXP) at++;
    else {
      UNESCAPED_CHARACTERS_PATTERN.lastIndex = at;
      UNESCAPED_CHARACTERS_PATTERN.test(until < text.length ? text.slice(0, until) : text);
      at = UNESCAPED_CHARACTERS_PATTERN.lastIndex;
    }
  }
  return at;
}

/** Returns the number of characters of the escape at `at`; 0 if it is invalid. */
function escapeSize(text: string, at: number): number {
  switch (text.charCodeAt(at + 1)) {
    case QUOTE:
    case BACKSLASH:
    case SLASH:
    case LOWER_B:
    case LOWER_F:
    case LOWER_N:
    case LOWER_R:
    case LOWER_T:
      return 2;
    case LOWER_U:
      for (let digit = at + 2; digit < at + 6; digit++) {
        if (!isHexDigit(text.charCodeAt(digit))) return 0;
      }
      return 6;
    default:
      return 0;
  }
}

/**
 * Returns the position after a number that begins at `at`; {@linkcode NO_NUMBER} if there is none.
 */
export function numberEnd(text: string, at: number): number {
  if (text.charCodeAt(at) === MINUS) at++;
  const isZero = text.charCodeAt(at) === DIGIT_0;
  at = isZero ? at + 1 : digitsEnd(text, at);
  if (at !== NO_NUMBER && text.charCodeAt(at) === DECIMAL_POINT) at = digitsEnd(text, at + 1);
  if (at === NO_NUMBER || (text.charCodeAt(at) | LOWER_CASE_BIT) !== LOWER_E) return at;
  const sign = text.charCodeAt(at + 1);
  return digitsEnd(text, sign === PLUS || sign === MINUS ? at + 2 : at + 1);
}

/** Returns the position after one or more digits. */
function digitsEnd(text: string, at: number): number {
  const start = at;
  while (isDigit(text.charCodeAt(at))) at++;
  return at === start ? NO_NUMBER : at;
}

function isDigit(code: number): boolean {
  return code >= DIGIT_0 && code <= DIGIT_9;
}

function isHexDigit(code: number): boolean {
  const lower = code | LOWER_CASE_BIT;
  return isDigit(code) || (lower >= LOWER_A && lower <= LOWER_F);
}

/**
 * Matches a run of string characters that need no escape. It is faster than the loop but takes time
 * to start, so it is used only after `CHARACTERS_BEFORE_REGEXP` such characters.
 */
const UNESCAPED_CHARACTERS_PATTERN = /[ !#-[\]-\uffff]*/y;
const CHARACTERS_BEFORE_REGEXP = 16;

/** The bit that turns an ASCII capital letter into lower case. */
const LOWER_CASE_BIT = 0x20;
const TAB = 0x09;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const PLUS = 0x2b;
const MINUS = 0x2d;
const DECIMAL_POINT = 0x2e;
const SLASH = 0x2f;
const DIGIT_0 = 0x30;
const DIGIT_9 = 0x39;
const BACKSLASH = 0x5c;
const LOWER_A = 0x61;
const LOWER_B = 0x62;
const LOWER_E = 0x65;
const LOWER_F = 0x66;
const LOWER_N = 0x6e;
const LOWER_R = 0x72;
const LOWER_T = 0x74;
const LOWER_U = 0x75;
