// Tells whether a JavaScript number can stand for a decimal literal.

/**
 * Whether a literal such as `1.50` or `1e-3` has the same value after it is parsed and printed. It
 * does not if it has too many digits, or is too large or too small.
 */
export function isExactNumber(literal: string): boolean {
  return significantDigitsOf(`${Number(literal)}`) === significantDigitsOf(literal);
}

function significantDigitsOf(literal: string): string | undefined {
  const [mantissa = ""] = literal.split(/e/i);
  return /[1-9](?:\d*[1-9])?/.exec(mantissa.replace(".", ""))?.[0];
}
