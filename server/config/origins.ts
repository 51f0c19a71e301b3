// Access of web pages to the node (CORS and CSRF). A browser lets any page send some requests to any
// address, also to the reader's own machine, and names the page's origin in them. The node must refuse
// those that a page must not send.
//
// The host name of a foreign page may also resolve to the node's address (DNS rebinding). Origin and host
// are then the same, and only the name differs from those of the node.

import { ApiError } from "@raftkv/core/api";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";

/** How far the node trusts the web page that sends a request, going by the page's origin. */
type OriginTrust =
  /** The node itself served the page. */
  | "same"
  /** The operator has allowed the page's origin. */
  | "allowed"
  /** Any other page. */
  | "foreign";

/** The allowed origins and the host names of the node. */
export class Origins {
  readonly #allowed: ReadonlySet<string>;
  readonly #names: ReadonlySet<string>;

  /**
   * Creates the policy from the allowed origins and the node's host names.
   *
   * @param allowed Origins as browsers write them, or `*` for all.
   * @param names Host names of the node besides `localhost` and IP addresses.
   */
  constructor(allowed: readonly string[] = [], names: readonly string[] = []) {
    this.#allowed = new Set(allowed);
    this.#names = new Set(names.map((name) => hostnameOf(name)).filter((name) => name !== null));
  }

  /** Whether no origin is allowed. */
  get isEmpty(): boolean {
    return this.#allowed.size === 0;
  }

  /** Whether all origins are allowed. */
  get hasAny(): boolean {
    return this.#allowed.has(ANY_ORIGIN);
  }

  /**
   * Whether `host`, with or without a port, is a name of this node. Every IP address counts as one,
   * because DNS rebinding works only with names.
   */
  isOwn(host: string | null): boolean {
    const name = host === null ? null : hostnameOf(host);
    return name !== null &&
      (/^\[|^[\d.]+$|^(?:.+\.)?localhost$/.test(name) || this.#names.has(name));
  }

  /**
   * Classifies a page's origin as the node's own, allowed by the operator, or foreign.
   *
   * @param host The Host header of its request.
   */
  policyFor(origin: string, host: string | null): OriginTrust {
    if (this.hasAny || this.#allowed.has(origin)) return "allowed";
    // The scheme may differ: a proxy may add TLS.
    return origin.replace(/^https?:\/\//, "") === host && this.isOwn(host) ? "same" : "foreign";
  }

  /**
   * Returns the `forbidden_origin` error if the page behind a request may not send it; otherwise
   * null.
   */
  denialOf({ method, origin, host }: {
    readonly method: string;
    readonly origin: string | undefined;
    readonly host: string | null;
  }): ApiError | null {
    // Not from a browser, or a read by a page of this node.
    if (origin === undefined || this.policyFor(origin, host) !== "foreign") return null;
    // Under another host name, a foreign page could read the response.
    return READ_ONLY_HTTP_METHODS.has(method) && this.isOwn(host)
      ? null
      : forbiddenOriginError(origin);
  }
}

/** The value of `--cors-origin` that allows all origins. */
const ANY_ORIGIN = "*";

/** Parses origins separated by commas, or `*`. Returns null if one is invalid. */
export function parseOrigins(text: string): readonly string[] | null {
  const origins = text.split(",").map((origin) => origin.trim());
  return origins.every((origin) => origin === ANY_ORIGIN || isOrigin(origin)) ? origins : null;
}

/** Returns the error for a page of `origin`, with the flag that would allow it. */
export function forbiddenOriginError(origin: string): ApiError {
  if (!isOrigin(origin)) return new ApiError("forbidden_origin");
  return new ApiError(
    "forbidden_origin",
    `Pages of ${origin} may not use this node: To allow them, start it with ` +
      describeFlagEnvAndOption("--cors-origin", origin),
  );
}

/** Returns the name in `NAME:PORT`, as browsers write it. */
export function hostnameOf(host: string): string | null {
  return URL.parse(`http://${host}`)?.hostname.replace(/\.$/, "") ?? null;
}

function isOrigin(text: string): boolean {
  return URL.parse(text)?.origin === text;
}

const READ_ONLY_HTTP_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
