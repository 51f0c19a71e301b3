// The declared types of content negotiation, as far as our server uses it.

/** Returns the one of `types` that `Accept` prefers; of equals, the first. */
export declare function accepts(
  request: Pick<Request, "headers">,
  ...types: [string, ...string[]]
): string | undefined;

/** Returns the one of `encodings` that `Accept-Encoding` prefers. */
export declare function acceptsEncodings(
  request: Pick<Request, "headers">,
  ...encodings: [string, ...string[]]
): string | undefined;
