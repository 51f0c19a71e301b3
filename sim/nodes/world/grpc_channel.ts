// A minimal gRPC client over the virtual network, for `../clients/etcd_client.ts`. The calls of a
// channel share one HTTP/2 connection (RFC 9113).

import { concatBytes } from "@raftkv/core/bytes";
import { HpackDecoder } from "@raftkv/server/grpc";
import type { Network } from "./network.ts";
import type { Process } from "./process.ts";
import type { Socket } from "./socket.ts";
import { decodeBigEndianUint, SocketReader } from "./socket_reader.ts";

/** The error of a call that the node has ended with a gRPC status other than OK. */
export class GrpcFailure extends Error {
  override readonly name = "GrpcFailure";
}

/** One gRPC call: the method's path, the request message and its metadata. */
interface GrpcRequest {
  readonly path: string;
  /** The only message of the request, including its five-byte gRPC prefix. */
  readonly message: Uint8Array;
  /** Whether the client leaves its side of the stream open, as for a watch. */
  readonly staysOpen: boolean;
  readonly token: string | undefined;
  /**
   * Whether the call sends the `hasleader` metadata, as `WithRequireLeader` of etcd's Go client
   * does.
   */
  readonly requiresLeader: boolean;
  /** The value of the `grpc-timeout` header. Null omits the header. */
  readonly timeoutMs: number | null;
  /** Aborts the call and closes the connection, which fails the other calls on it too. */
  readonly signal: AbortSignal;
}

interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Uint8Array;
}

/**
 * A channel from a process to one node. After a connection fails, the next call opens a new one.
 * The channel never retries a call.
 */
export class GrpcChannel {
  readonly #connect: () => Promise<Socket>;
  readonly #authority: string;
  #connection: Promise<Connection> | null = null;

  constructor(network: Network, process: Process, url: URL) {
    this.#connect = () => network.connect(process, url);
    this.#authority = url.host;
  }

  /**
   * Sends a call, and yields the messages of the response without their gRPC prefixes.
   *
   * @throws {GrpcFailure} if the node ends the call with an error status. Any other error means
   * that no status has arrived.
   */
  async *call(call: GrpcRequest): AsyncGenerator<Uint8Array> {
    const connecting = this.#connection ??= this.#connect().then((socket) =>
      new Connection(socket)
    );
    const forget = () => {
      if (this.#connection === connecting) this.#connection = null;
    };
    const aborted = Promise.withResolvers<never>();
    const onAbort = () => {
      forget();
      connecting.then((connection) => connection.close(), () => {});
      aborted.reject(call.signal.reason);
    };
    call.signal.addEventListener("abort", onAbort);
    try {
      const connection = await Promise.race([connecting, aborted.promise]);
      yield* readGrpcMessages(connection.open(this.#authority, call));
    } catch (error) {
      if (!(error instanceof GrpcFailure)) forget();
      throw error;
    } finally {
      call.signal.removeEventListener("abort", onAbort);
    }
  }
}

async function* readGrpcMessages(data: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array();
  for await (const piece of data) {
    rest = concatBytes([rest, piece]);
    while (rest.length >= MESSAGE_PREFIX_BYTES) {
      const end = MESSAGE_PREFIX_BYTES +
        decodeBigEndianUint(rest.subarray(1, MESSAGE_PREFIX_BYTES));
      if (rest.length < end) break;
      yield rest.subarray(MESSAGE_PREFIX_BYTES, end);
      rest = rest.subarray(end);
    }
  }
}

/**
 * One HTTP/2 connection. It omits flow control: its receive windows are too large for a run to
 * fill.
 */
class Connection {
  readonly #socket: Socket;
  readonly #headers = new HpackDecoder();
  readonly #streams = new Map<number, ReadableStreamDefaultController<Uint8Array>>();
  #lastStream = -1;
  #failure: unknown = null;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.send(new TextEncoder().encode(PREFACE));
    const windowSetting = Uint8Array.of(0, 4, ...bytesOf(WINDOW_BYTES));
    this.#send({ type: FRAME_TYPE.settings, flags: 0, stream: 0, payload: windowSetting });
    this.#send({
      type: FRAME_TYPE.windowUpdate,
      flags: 0,
      stream: 0,
      payload: bytesOf(WINDOW_BYTES),
    });
    this.#readAll(new SocketReader(socket)).catch((error) => {
      this.#failure = error;
      socket.close();
      for (const stream of this.#streams.values()) stream.error(error);
      this.#streams.clear();
    });
  }

  close(): void {
    this.#socket.close();
  }

  /** Sends a request, and returns the data of its response. */
  open(authority: string, call: GrpcRequest): ReadableStream<Uint8Array> {
    if (this.#failure !== null) throw this.#failure;
    const stream = this.#lastStream += 2;
    const payload = encodeHpackHeaders({
      ":method": "POST",
      ":scheme": "http",
      ":authority": authority,
      ":path": call.path,
      "content-type": "application/grpc",
      ...call.token === undefined ? {} : { token: call.token },
      ...call.requiresLeader && { hasleader: "true" },
      ...call.timeoutMs === null ? {} : { "grpc-timeout": `${call.timeoutMs}m` },
    });
    this.#send({ type: FRAME_TYPE.headers, flags: END_HEADERS, stream, payload });
    const flags = call.staysOpen ? 0 : END_STREAM;
    this.#send({ type: FRAME_TYPE.data, flags, stream, payload: call.message });
    return new ReadableStream({
      start: (controller) => void this.#streams.set(stream, controller),
      cancel: () => {
        if (!this.#streams.delete(stream)) return;
        this.#send({
          type: FRAME_TYPE.reset,
          flags: 0,
          stream,
          payload: bytesOf(CANCEL_ERROR_CODE),
        });
      },
    });
  }

  async #readAll(reader: SocketReader): Promise<never> {
    for (;;) {
      const head = await reader.bytes(9);
      const payload = await reader.bytes(decodeBigEndianUint(head.subarray(0, 3)));
      this.#onFrame({
        type: head[3]!,
        flags: head[4]!,
        stream: decodeBigEndianUint(head.subarray(5)),
        payload,
      });
    }
  }

  #onFrame({ type, flags, stream, payload }: Frame): void {
    if (type === FRAME_TYPE.data) this.#streams.get(stream)?.enqueue(payload);
    else if (type === FRAME_TYPE.reset) {
      this.#end(stream, new Error("The node has reset the stream"));
    } else if (type === FRAME_TYPE.headers) {
      const fields = new Map(this.#headers.decode(payload).map(({ name, value }) => [name, value]));
      if ((flags & END_STREAM) === 0) return;
      const message = decodeURIComponent(fields.get("grpc-message") ?? "");
      this.#end(stream, fields.get("grpc-status") === "0" ? null : new GrpcFailure(message));
    } else if ((type === FRAME_TYPE.settings || type === FRAME_TYPE.ping) && (flags & ACK) === 0) {
      const echo = type === FRAME_TYPE.ping ? payload : new Uint8Array();
      this.#send({ type, flags: ACK, stream: 0, payload: echo });
    }
  }

  #end(stream: number, failure: Error | null): void {
    const controller = this.#streams.get(stream);
    this.#streams.delete(stream);
    if (failure === null) controller?.close();
    else controller?.error(failure);
  }

  #send({ type, flags, stream, payload }: Frame): void {
    const head = Uint8Array.of(
      ...bytesOf(payload.length).subarray(1),
      type,
      flags,
      ...bytesOf(stream),
    );
    this.#socket.send(concatBytes([head, payload]));
  }
}

/**
 * Encodes header fields as HPACK literals without indexing (RFC 7541, section 6.2.2). Each name and
 * value must be shorter than 127 bytes.
 */
function encodeHpackHeaders(fields: Readonly<Record<string, string>>): Uint8Array {
  const counted = (text: string) => String.fromCharCode(text.length) + text;
  const literals = Object.entries(fields).map(([name, value]) =>
    `\0${counted(name)}${counted(value)}`
  );
  return new TextEncoder().encode(literals.join(""));
}

function bytesOf(integer: number): Uint8Array {
  return Uint8Array.of(integer >> 24, integer >> 16, integer >> 8, integer);
}

const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_TYPE = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  ping: 6,
  windowUpdate: 8,
} as const;
const END_STREAM = 0x1;
const ACK = 0x1;
const END_HEADERS = 0x4;
const CANCEL_ERROR_CODE = 8;
const WINDOW_BYTES = 2 ** 30;
const MESSAGE_PREFIX_BYTES = 5;
