// A client of HTTP/1.1 for loads, as cheap as that of gRPC.

import type { Caller } from "./call_loop.ts";
import type { Endpoint } from "./grpc_caller.ts";
import { openWire, type Wire } from "./wire.ts";

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
const HEAD_BYTES_MAX = 1_024;
const NO_BYTES = new Uint8Array();

/** Returns the bytes of a put of some JSON in ASCII, or without that of a get. */
export function httpRequestOf(
  { token }: Pick<Endpoint, "token">,
  key: string,
  json?: string,
): Uint8Array {
  const body = json === undefined ? "" : `{"value":${json}}`;
  const lines = [
    `${json === undefined ? "GET" : "PUT"} /v1/kv/${key} HTTP/1.1`,
    "host: 127.0.0.1",
    ...token === undefined ? [] : [`authorization: Bearer ${token}`],
    `content-length: ${body.length}`,
  ];
  return encoder.encode(`${lines.join("\r\n")}\r\n\r\n${body}`);
}

/** Carries one request at a time. It keeps nothing of a response. */
export class HttpCaller implements Caller<Uint8Array> {
  #wire!: Wire;
  #result: PromiseWithResolvers<Uint8Array> | null = null;
  /** The bytes that the response lacks; null before its head. */
  #leftBytes: number | null = null;

  /** Connects. */
  static async connect({ url, tls }: Endpoint): Promise<HttpCaller> {
    const caller = new HttpCaller();
    caller.#wire = await openWire(new URL(url), {
      tls,
      protocol: "http/1.1",
      onBytes: (bytes) => caller.#onBytes(bytes),
      onFailure: (error) => caller.#result?.reject(error),
    });
    return caller;
  }

  call(request: Uint8Array): Promise<Uint8Array> {
    this.#result = Promise.withResolvers();
    this.#leftBytes = null;
    void this.#wire.write(request);
    return this.#result.promise;
  }

  [Symbol.dispose](): void {
    this.#wire[Symbol.dispose]();
  }

  #onBytes(bytes: Uint8Array): number {
    if (this.#leftBytes === null) {
      const text = decoder.decode(bytes.subarray(0, HEAD_BYTES_MAX));
      const headBytes = text.indexOf("\r\n\r\n") + 4;
      if (headBytes < 4 && bytes.length < HEAD_BYTES_MAX) return 0;
      const [, bodyBytes] = /\r\ncontent-length: (\d+)\r\n/.exec(text) ?? [];
      if (!text.startsWith("HTTP/1.1 200") || bodyBytes === undefined) {
        throw new Error(`Cannot use a load: ${text}`);
      }
      this.#leftBytes = headBytes + Number(bodyBytes);
    }
    this.#leftBytes -= bytes.length;
    if (this.#leftBytes === 0) this.#result!.resolve(NO_BYTES);
    return bytes.length;
  }
}
