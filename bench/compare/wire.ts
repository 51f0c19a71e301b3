// A connection of a load generator. It reads into one buffer, since a generator shares the cores with the
// servers.

import { connectTls } from "../../transport/tls/connect.ts";
import { closeQuietly, writeAll } from "../../server/listener/connection.ts";
import type { ClientTls } from "./grpc.ts";

/** The protocol on a connection. */
export interface WireOptions {
  readonly tls: ClientTls;
  readonly protocol: "h2" | "http/1.1";
  /** Reads bytes that are valid during the call. Returns how many it took: it gets the others again. */
  readonly onBytes: (bytes: Uint8Array) => number;
  readonly onFailure: (error: unknown) => void;
}

/** An open connection. */
export interface Wire extends Disposable {
  /** Resolves when the bytes may be changed, and the next write may begin. A failure goes to `onFailure`. */
  write(bytes: Uint8Array): Promise<void>;
}

const BUFFER_BYTES = 131_072;
const CLOSED = new Error("Cannot use a load: A connection is closed");

/** Connects to a node. */
export async function openWire(url: URL, options: WireOptions): Promise<Wire> {
  const { tls, protocol, onFailure } = options;
  if (tls.cert !== undefined) return await openWithCertificate(url, options);
  const { hostname } = url;
  const plain = await Deno.connect({ hostname, port: Number(url.port) });
  plain.setNoDelay(true);
  const secure = url.protocol === "https:"
    ? await Deno.startTls(plain, { hostname, caCerts: [tls.ca!], alpnProtocols: [protocol] })
    : null;
  await secure?.handshake();
  const connection = secure ?? plain;
  const read = async () => {
    const input = new Input(options);
    for (let size; (size = await connection.read(input.space)) !== null;) input.received(size);
    throw CLOSED;
  };
  // The next write fails, too, in case no call is waiting.
  read().catch(onFailure).finally(() => closeQuietly(connection));
  return {
    write: (bytes) => writeAll(connection, bytes).catch(onFailure),
    [Symbol.dispose]: () => closeQuietly(connection),
  };
}

/** Only `node:tls` has both a client's certificate and TCP_NODELAY. It takes more CPU time. */
async function openWithCertificate(url: URL, options: WireOptions): Promise<Wire> {
  const { tls, protocol, onFailure } = options;
  const { signal } = new AbortController();
  const socket = await connectTls(url.href, { ...tls, protocol, signal });
  const input = new Input(options);
  socket.on("error", onFailure).on("close", () => onFailure(CLOSED));
  socket.on("data", (bytes: Uint8Array) => {
    input.space.set(bytes);
    input.received(bytes.length);
  });
  return {
    write: (bytes) => new Promise((resolve) => socket.write(bytes, () => resolve())),
    [Symbol.dispose]: () => void socket.destroy(),
  };
}

/** The received bytes that the protocol has not taken. */
class Input {
  readonly #bytes = new Uint8Array(BUFFER_BYTES);
  readonly #onBytes: WireOptions["onBytes"];
  #end = 0;

  constructor({ onBytes }: WireOptions) {
    this.#onBytes = onBytes;
  }

  get space(): Uint8Array {
    return this.#bytes.subarray(this.#end);
  }

  received(sizeBytes: number): void {
    this.#end += sizeBytes;
    const takenBytes = this.#onBytes(this.#bytes.subarray(0, this.#end));
    this.#bytes.copyWithin(0, takenBytes, this.#end);
    this.#end -= takenBytes;
  }
}
