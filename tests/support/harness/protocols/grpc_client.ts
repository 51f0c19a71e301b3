// A client of gRPC on `node:http2` that can also send what no library would.

import { Buffer } from "node:buffer";
import { once } from "node:events";
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type SecureClientSessionOptions,
} from "node:http2";
import { type Message, messageTypeNamed } from "../../../../server/etcd/protocol/message_type.ts";
import type { Decoded, Encodable } from "../../../../server/etcd/protocol/messages.ts";
import { type MethodName, METHODS } from "../../../../server/etcd/protocol/methods.ts";
import { decode, encodeInChunks } from "../../../../server/etcd/protocol/protobuf.ts";
import type { MessageName } from "../../../../server/etcd/protocol/schema.ts";

type Metadata = Readonly<Record<string, string>>;
type RequestOf<Name extends MethodName> = Encodable<typeof METHODS[Name]["request"]>;
type ResponseOf<Name extends MethodName> = Decoded<typeof METHODS[Name]["response"]>;

/** Returns a message with its prefix. */
export function framed<Name extends MessageName>(name: Name, message: Encodable<Name>): Uint8Array {
  const pieces = encodeInChunks(messageTypeNamed(name), message as Message);
  return Buffer.concat([...pieces.filter((piece) => piece !== null)]);
}

/** One connection to a node with etcd's API. */
export class GrpcClient implements AsyncDisposable {
  readonly session: ClientHttp2Session;

  constructor(url: string, tls: SecureClientSessionOptions = {}) {
    this.session = connect(url, { ...tls, maxSessionMemory: 1_000 }).on("error", () => {});
  }

  open<Name extends MethodName>(name: Name, metadata: Metadata = {}): ClientCall<Name> {
    const stream = this.session.request({
      ":method": "POST",
      ":path": METHODS[name].grpcPath,
      "content-type": "application/grpc",
      te: "trailers",
      ...metadata,
    });
    return new ClientCall(name, stream);
  }

  /** Makes a unary call. It fails with the code and the message of its status. */
  async call<Name extends MethodName>(
    name: Name,
    request: RequestOf<Name>,
    metadata: Metadata = {},
  ): Promise<ResponseOf<Name>> {
    const call = this.open(name, metadata).send(request).end();
    const response = await call.next();
    const status = await call.status();
    if (status !== "0") throw new Error(status);
    return response!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.session.destroyed) return;
    const closed = once(this.session, "close").catch(() => {});
    this.session.destroy();
    await closed;
  }
}

/** Reads from its stream only when it is asked to. */
export class ClientCall<Name extends MethodName> {
  readonly stream: ClientHttp2Stream;
  readonly #name: Name;
  readonly #status = Promise.withResolvers<string>();
  readonly #messages: AsyncGenerator<Uint8Array>;

  constructor(name: Name, stream: ClientHttp2Stream) {
    this.#name = name;
    this.stream = stream;
    this.#messages = messagesOf(stream);
    const onFields = ({ "grpc-status": code, "grpc-message": text = "" }: Message) =>
      code !== undefined && this.#status.resolve(`${code} ${decodeURIComponent(`${text}`)}`.trim());
    stream.on("response", onFields).on("trailers", onFields).on("error", () => {})
      .on("close", () => this.#status.resolve(`reset ${stream.rstCode}`));
  }

  send(request: RequestOf<Name>): this {
    this.stream.write(framed(METHODS[this.#name].request, request as never));
    return this;
  }

  end(bytes: Uint8Array | readonly number[] = []): this {
    this.stream.end(Buffer.from(bytes));
    return this;
  }

  /** Returns the next response, or null after the last. */
  async next(): Promise<ResponseOf<Name> | null> {
    const bytes = await this.#nextBytes();
    return bytes === null
      ? null
      : decode(messageTypeNamed(METHODS[this.#name].response), bytes) as never;
  }

  /** Reads to the end, and returns the code and the message of the status. */
  async status(): Promise<string> {
    while (await this.#nextBytes() !== null);
    return await this.#status.promise;
  }

  #nextBytes(): Promise<Uint8Array | null> {
    return this.#messages.next().then(({ done, value }) => done ? null : value, () => null);
  }
}

async function* messagesOf(stream: ClientHttp2Stream): AsyncGenerator<Uint8Array> {
  let parts: Buffer[] = [];
  let sizeBytes = 0;
  let neededBytes = 5;
  for await (const part of stream) {
    parts.push(part);
    if ((sizeBytes += part.length) < neededBytes) continue;
    let rest = Buffer.concat(parts);
    while (rest.length >= (neededBytes = rest.length < 5 ? 5 : 5 + rest.readUInt32BE(1))) {
      yield new Uint8Array(rest.subarray(5, neededBytes));
      rest = rest.subarray(neededBytes);
    }
    parts = [rest];
    sizeBytes = rest.length;
  }
}
