/**
 * Finds the tokens and values in JSON text without parsing them. `JSON.parse` would lose digits of
 * large numbers, the order of members and the spelling of strings. The scanner does not validate.
 *
 * @module
 */

/** A property of a JSON object, or an element of a JSON array. */
interface JsonPart {
  /** The property name; empty for an element of an array. */
  readonly name: string;
  /** The value as unparsed JSON text. */
  readonly json: string;
  /** The index at which `json` starts in the scanned text. */
  readonly at: number;
}

/** Yields the properties of an object or the elements of an array. The text must be valid JSON. */
export function* jsonParts(text: string): Generator<JsonPart> {
  const start = skipSpace(text, 0);
  let at = skipSpace(text, start + 1);
  while (at < text.length && !"]}".includes(text.charAt(at))) {
    let name = "";
    if (text[start] === "{") {
      const end = endOfString(text, at);
      name = JSON.parse(text.slice(at, end));
      at = skipSpace(text, skipSpace(text, end) + 1);
    }
    const end = endOfValue(text, at);
    yield { name, json: text.slice(at, end), at };
    at = skipSpace(text, end);
    if (text[at] === ",") at = skipSpace(text, at + 1);
  }
}

/** Yields values that follow each other, as `jq` writes them. Any of them may be malformed. */
export function* splitConcatenatedJson(text: string): Generator<Omit<JsonPart, "name">> {
  for (let at = skipSpace(text, 0); at < text.length;) {
    const end = endOfValue(text, at);
    yield { json: text.slice(at, end), at };
    at = skipSpace(text, end);
  }
}

/** Yields the strings, numbers, literals and punctuation marks. `{}` and `[]` are one token each. */
export function* jsonTokens(text: string): Generator<string> {
  for (let at = skipSpace(text, 0); at < text.length;) {
    const isEmpty = text.startsWith("{}", at) || text.startsWith("[]", at);
    const end = !isEmpty && "{}[],:".includes(text.charAt(at)) ? at + 1 : endOfValue(text, at);
    yield text.slice(at, end);
    at = skipSpace(text, end);
  }
}

/** Returns the index after the JSON value that starts at `at`, or `text.length` if it is cut off. */
export function endOfValue(text: string, at: number): number {
  let end = at;
  let depth = 0;
  do {
    const character = text.charAt(end);
    if (character === '"') end = endOfString(text, end);
    else if (character === "{" || character === "[") {
      end++;
      depth++;
    } else if (character === "}" || character === "]") {
      end++;
      depth--;
    } else end = indexOfNextMatch(depth > 0 ? /["{}[\]]/g : /[\s,\]}]/g, text, end + 1);
  } while (depth > 0 && end < text.length);
  return end;
}

/** Returns the index after the JSON string that starts at `at`, or `text.length` if it is cut off. */
export function endOfString(text: string, at: number): number {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let escapes = 0;
    while (text[end - 1 - escapes] === "\\") escapes += 1;
    if (escapes % 2 === 0) return end + 1;
  }
  return text.length;
}

/** Returns the position of the first character from `at` on that is not white space. */
export function skipSpace(text: string, at: number): number {
  const code = text.charCodeAt(at);
  return code > SPACE_CHAR_CODE && code < DELETE_CHAR_CODE ? at : indexOfNextMatch(/\S/g, text, at);
}

function indexOfNextMatch(character: RegExp, text: string, at: number): number {
  character.lastIndex = at;
  return character.test(text) ? character.lastIndex - 1 : text.length;
}

/** The character codes strictly between these two are the visible ASCII characters. */
const SPACE_CHAR_CODE = 0x20;
const DELETE_CHAR_CODE = 0x7f;
