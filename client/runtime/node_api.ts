// The types of the parts of Node's modules that the client uses.

import type { TcpConnection } from "./network.ts";

interface BuiltInModulesByName {
  "node:dns": { readonly lookup: DnsLookupFunction };
  "node:http2": { connect(origin: string, options: object): Http2Session };
  "node:https": HttpsModule;
  "node:net": NetOrTlsModule & { isIP(host: string): number };
  "node:tls": NetOrTlsModule;
}

/** The arguments with which `dns.lookup` calls back. */
export type LookupResult = readonly [error: Error | null, ...addresses: unknown[]];

/** A function like `dns.lookup`. */
export type DnsLookupFunction = (
  host: string,
  options: object,
  onDone: (...answer: LookupResult) => void,
) => void;

interface NetOrTlsModule {
  connect(options: object): Omit<TcpConnection, "chunks"> & AsyncIterable<Uint8Array> & {
    on(event: "error", listener: () => void): { setNoDelay(): void };
    destroy(): void;
  };
}

interface HttpsModule {
  readonly Agent: new (options: object) => { destroy(): void };
  request(url: string, options: object, onResponse: (response: HttpsIncomingMessage) => void): {
    on(event: "error", listener: (error: Error) => void): { end(body: unknown): void };
  };
}

/** The body of an HTTP response, as a readable stream of Node. */
export interface NodeResponseBody extends AsyncIterable<Uint8Array> {
  resume(): void;
  destroy(): void;
}

/** A response of `node:https`. */
export interface HttpsIncomingMessage extends NodeResponseBody {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
}

/** An HTTP/2 client connection of `node:http2`. */
export interface Http2Session {
  readonly closed: boolean;
  readonly destroyed: boolean;
  on(event: "error", listener: () => void): Http2Session;
  request(headers: object, options: object): Http2Stream;
  destroy(): void;
}

interface Http2Stream extends NodeResponseBody {
  on(event: "response", listener: (headers: Record<string, string>) => void): Http2Stream;
  on(event: "error" | "close", listener: (error?: Error) => void): Http2Stream;
  end(body: unknown): void;
}

/**
 * Loads a built-in module of Node at run time, without an `import` that would break a browser's bundle.
 */
export function loadBuiltInModule<Name extends keyof BuiltInModulesByName>(
  name: Name,
): BuiltInModulesByName[Name] {
  type Scope = { readonly process: { getBuiltinModule(name: Name): BuiltInModulesByName[Name] } };
  return (globalThis as unknown as Scope).process.getBuiltinModule(name);
}
