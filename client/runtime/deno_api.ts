// The parts of Deno's API in use. The client is checked without Deno's types, since it runs elsewhere too.

import type { TcpConnection } from "./offers.ts";

interface DenoApi {
  readonly env: { get(name: string): string | undefined };
  readonly permissions: Record<"querySync" | "requestSync", (query: object) => { state: string }>;
  createHttpClient(options: object): HttpClient;
  connect(options: object): Promise<DenoConnection & { setNoDelay(): void }>;
  startTls(plain: DenoConnection, options: object): Promise<DenoTlsConnection>;
  connectTls(options: object): Promise<DenoTlsConnection>;
}

/** A connection with or without TLS. */
export interface DenoConnection extends Pick<TcpConnection, "ref" | "unref">, Disposable {
  read(space: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
}

interface DenoTlsConnection extends DenoConnection {
  handshake(): Promise<unknown>;
}

/** The connections of a `fetch`. */
export interface HttpClient {
  close(): void;
}

/** Returns the global `Deno`. */
export function deno(): DenoApi {
  return (globalThis as unknown as { readonly Deno: DenoApi }).Deno;
}
