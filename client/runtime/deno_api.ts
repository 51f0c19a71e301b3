// The parts of Deno's API that the client uses. They are declared here because the client also runs
// elsewhere, and is type-checked without Deno's types.

import type { TcpConnection } from "./network.ts";

interface DenoApi {
  readonly env: { get(name: string): string | undefined };
  readonly permissions: Record<"querySync" | "requestSync", (query: object) => { state: string }>;
  createHttpClient(options: object): HttpClient;
  connect(options: object): Promise<DenoConnection & { setNoDelay(): void }>;
  startTls(plain: DenoConnection, options: object): Promise<DenoTlsConnection>;
  connectTls(options: object): Promise<DenoTlsConnection>;
}

/** The methods of Deno's TCP and TLS connections that the client uses. */
export interface DenoConnection extends Pick<TcpConnection, "ref" | "unref">, Disposable {
  read(space: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
}

interface DenoTlsConnection extends DenoConnection {
  handshake(): Promise<unknown>;
}

/** A `Deno.HttpClient`: a connection pool for `fetch`. */
export interface HttpClient {
  close(): void;
}

/** Returns the global `Deno`. */
export function deno(): DenoApi {
  return (globalThis as unknown as { readonly Deno: DenoApi }).Deno;
}
