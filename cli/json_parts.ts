/**
 * Splits a JSON text into its parts as texts. `JSON.parse` would lose digits of large numbers, the
 * order of members and the spelling of strings.
 *
 * @module
 */

/** A member of an object, or an element of an array. */
export interface JsonPart {
  /** Its name; empty for an element. */
  readonly name: string;
  /** Its JSON text. */
  readonly json: string;
  /** The position of that text. */
  readonly at: number;
}

/** Splits an object or an array into its parts. The text must be valid JSON. */
export function* jsonParts(text: string): Generator<JsonPart> {
  const isObject = text.trimStart().startsWith("{");
  let at = skipSpace(text, skipSpace(text, 0) + 1);
  while (at < text.length && !"]}".includes(text.charAt(at))) {
    let name = "";
    if (isObject) {
      const end = jsonEnd(text, at);
      name = JSON.parse(text.slice(at, end));
      at = skipSpace(text, skipSpace(text, end) + 1);
    }
    const end = jsonEnd(text, at);
    yield { name, json: text.slice(at, end), at };
    at = skipSpace(text, end);
    if (text[at] === ",") at = skipSpace(text, at + 1);
  }
}

/**
 * Returns the position after the JSON value that begins at `at`, or the end of an incomplete text.
 */
export function jsonEnd(text: string, at: number): number {
  let [end, depth] = [at, 0];
  do {
    const character = text.charAt(end);
    if (character === '"') end = stringEnd(text, end);
    else if (character === "{" || character === "[") [end, depth] = [end + 1, depth + 1];
    else if (character === "}" || character === "]") [end, depth] = [end + 1, depth - 1];
    else end = firstOf(depth > 0 ? /["{}[\]]/g : /[\s,\]}]/g, text, end + 1);
  } while (depth > 0 && end < text.length);
  return end;
}

/** Returns the position of the first character from `at` on that is not white space. */
export function skipSpace(text: string, at: number): number {
  return firstOf(/\S/g, text, at);
}

/** Returns the same JSON in one line and with the fewest escapes. */
export function readableJson(json: string): string {
  return json.replace(
    /"(?:[^"\\]|\\.)*"?|\s+/g,
    (token) => token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : "",
  );
}

function stringEnd(text: string, at: number): number {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let escapes = 0;
    while (text[end - 1 - escapes] === "\\") escapes += 1;
    if (escapes % 2 === 0) return end + 1;
  }
  return text.length;
}

function firstOf(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.exec(text)?.index ?? text.length;
}
