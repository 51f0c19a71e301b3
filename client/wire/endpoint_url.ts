// The base URLs of nodes.

import { isLoopbackUrl } from "@raftkv/core/api/address";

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

/** Whether a request to a URL would cross the network in clear text. */
export function isClearText(text: string): boolean {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url?.protocol === "http:" && !isLoopbackUrl(url);
}

/**
 * Checks the endpoints of a program that has given a CA, and so expects TLS.
 *
 * @throws {TypeError} if one is an `http` URL beyond loopback
 */
export function refuseClearText(endpoints: readonly string[]): void {
  const plain = endpoints.find(isClearText);
  if (plain === undefined) return;
  throw new TypeError(
    `Cannot use endpoint "${plain}" with a CA certificate: Use https, or give no CA for plain text`,
  );
}

/**
 * Whether a program may use a URL that a server names. If all its `endpoints` are `https`, the URL must
 * be too, or the token and the data would travel in clear text. With a CA, it must be so beyond loopback.
 */
export function keepsTls(
  endpoints: readonly string[],
  url: string,
  { hasCa = false }: { readonly hasCa?: boolean } = {},
): boolean {
  const isHttps = (each: string) => /^\s*https:/i.test(each);
  return isHttps(url) || !(endpoints.every(isHttps) || (hasCa && isClearText(url)));
}
