/**
 * Makes stored text safe to show in one line.
 *
 * @module
 */

/**
 * Returns text unchanged, or as a JSON string if it has control characters or characters that
 * change the direction of writing: those could break the line, control a terminal or show `gpj.exe`
 * as `exe.jpg`. Text with a lone surrogate is quoted too, because it would be shown as another
 * character.
 */
export function printable(text: string): string {
  if (!text.isWellFormed()) return printableJson(text);
  // deno-lint-ignore no-control-regex -- finding control characters is what this is for
  if (!/[\x00-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/.test(text)) return text;
  return printableJson(text);
}

/** Returns a value as one line of JSON, with control and text-direction characters escaped. */
export function printableJson(value: unknown): string {
  return printableJsonText(JSON.stringify(value));
}

/**
 * Escapes the control and text-direction characters that JSON allows in a string. The JSON text must
 * have no line breaks between its tokens.
 */
export function printableJsonText(json: string): string {
  return json.replace(
    /[\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
