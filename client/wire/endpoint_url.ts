// The base URLs of nodes.

/**
 * Converts the text of an endpoint into a base URL without a trailing slash.
 *
 * @throws {TypeError} if it is not an http or https URL
 */
export function parseEndpoint(text: string): string {
  const url = tryParseEndpoint(text);
  if (url === null) {
    throw new TypeError(
      `Cannot use endpoint "${text}": It must be a URL such as http://localhost:8001`,
    );
  }
  return url;
}

/** Like {@linkcode parseEndpoint}, but returns null instead of throwing. */
export function tryParseEndpoint(text: string): string | null {
  if (!URL.canParse(text)) return null;
  const url = new URL(text);
  if (url.protocol !== "http:" && url.protocol !== "https:") return null;
  return (url.origin + url.pathname).replace(/([^/])\/+$/, "$1");
}

/**
 * Whether a program that was given `endpoints` may use a URL that a server names. If all of them are
 * `https`, the URL must be too, or the token and the data would travel in clear text.
 */
export function keepsTls(endpoints: readonly string[], url: string): boolean {
  const isHttps = (each: string) => /^\s*https:/i.test(each);
  return isHttps(url) || !endpoints.every(isHttps);
}
