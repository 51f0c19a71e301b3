// A closed loop of small gRPC calls. `h2load` has no client certificate, and cannot make a request depend on
// the last response. A general client of HTTP/2 would take more CPU than the servers, so this one writes and
// reads the frames itself.

import { Buffer } from "node:buffer";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { ByteWriter } from "@raftkv/core/codec";
import { PREFIX_BYTES } from "../../server/listener/grpc.ts";
import { FLAG, FRAME, u32At } from "../../server/listener/http2/frames.ts";
import { HpackEncoder } from "../../server/listener/http2/hpack.ts";
import type { ClientTls, GrpcCall } from "./grpc.ts";
import { type Load, type LoadResult, measured } from "./load.ts";

/** Yields the calls of one caller, and gets the response to each. */
export type Calls = Generator<GrpcCall, never, Uint8Array>;

/** The callers of a loop. */
export interface CallLoad extends Pick<Load, "clients" | "inFlight" | "seconds"> {
  readonly tls: ClientTls;
  /** Starts one caller. */
  readonly calls: () => Calls;
}

/**
 * Loads one node. Each client has a connection, which `inFlight` callers share.
 *
 * @throws if a call fails
 */
export function callLoop(url: string, load: CallLoad): Promise<LoadResult> {
  const untilMs = performance.now() + load.seconds * 1_000;
  const callOn = async (connection: Connection, latencies: number[]) => {
    const calls = load.calls();
    for (let call = calls.next().value, startMs; (startMs = performance.now()) < untilMs;) {
      call = calls.next(await connection.call(call)).value;
      latencies.push(performance.now() - startMs);
    }
  };
  return measured(async (latencies) => {
    await Promise.all(Array.from({ length: load.clients }, async () => {
      using connection = new Connection(new URL(url), load.tls);
      await Promise.all(Array.from({ length: load.inFlight }, () => callOn(connection, latencies)));
    }));
  });
}

interface Stream extends PromiseWithResolvers<Uint8Array> {
  readonly parts: Uint8Array[];
}

/** Carries calls that together fit in the first window of the server. */
class Connection implements Disposable {
  readonly #url: URL;
  readonly #socket: Socket;
  /** The encoded headers of each path. Without a table, every call can repeat them. */
  readonly #heads = new Map<string, Uint8Array>();
  readonly #streams = new Map<number, Stream>();
  /** The frames that leave in the next write. */
  readonly #frames = new ByteWriter(1_024);
  #unread: Uint8Array = new Uint8Array();
  #streamId = -1;

  constructor(url: URL, tls: ClientTls) {
    this.#url = url;
    const address = { host: url.hostname, port: Number(url.port) };
    this.#socket = url.protocol === "https:"
      ? connectTls({ ...address, ...tls, ALPNProtocols: ["h2"] })
      : connect(address);
    this.#socket.setNoDelay(true);
    this.#socket.on("data", (bytes: Uint8Array) => this.#onBytes(bytes));
    this.#socket.on("error", (error) => this.#fail(error));
    this.#socket.on("close", () => this.#fail(new Error("The node has closed a connection")));
    this.#socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    this.#add([FRAME.settings, 0, 0], new Uint8Array());
    this.#add([FRAME.windowUpdate, 0, 0], Uint8Array.of(0x40, 0, 0, 0));
  }

  /** Sends a request, and returns the response without its prefix. */
  call({ path, body }: GrpcCall): Promise<Uint8Array> {
    if (this.#socket.destroyed) throw new Error("Cannot use a load: A connection is closed");
    const id = this.#streamId += 2;
    const head = this.#heads.getOrInsertComputed(path, () => headOf(this.#url, path));
    this.#add([FRAME.headers, FLAG.endHeaders, id], head);
    this.#add([FRAME.data, FLAG.endStream, id], body);
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    this.#streams.set(id, { promise, resolve, reject, parts: [] });
    return promise;
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #onBytes(bytes: Uint8Array): void {
    let rest = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
    for (let end; rest.length >= 9 && rest.length >= (end = 9 + (u32At(rest, 0) >>> 8));) {
      this.#onFrame([rest[3]!, rest[4]!, u32At(rest, 5)], rest.subarray(9, end));
      rest = rest.subarray(end);
    }
    this.#unread = rest;
  }

  #onFrame([type, flags, id]: FrameHead, payload: Uint8Array): void {
    if ((type === FRAME.settings || type === FRAME.ping) && (flags & FLAG.ack) === 0) {
      this.#add([type, FLAG.ack, 0], type === FRAME.ping ? payload : new Uint8Array());
    }
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    if (type === FRAME.data) stream.parts.push(payload);
    const isLast = type === FRAME.headers && (flags & FLAG.endStream) !== 0;
    if (!isLast && type !== FRAME.reset) return;
    this.#streams.delete(id);
    const { parts } = stream;
    // A call that fails has no message.
    if (parts.length === 0) stream.reject(new Error("Cannot use a load: A call has failed"));
    else {stream.resolve(
        (parts.length === 1 ? parts[0]! : Buffer.concat(parts)).subarray(PREFIX_BYTES),
      );}
  }

  #fail(error: Error): void {
    for (const { reject } of this.#streams.values()) reject(error);
  }

  #add([type, flags, streamId]: FrameHead, payload: Uint8Array): void {
    const frames = this.#frames;
    // The callers whose responses came together send their next requests before this microtask.
    if (frames.sizeBytes === 0) queueMicrotask(() => this.#flush());
    for (let shift = 16; shift >= 0; shift -= 8) frames.u8(payload.length >>> shift & 255);
    frames.u8(type);
    frames.u8(flags);
    for (let shift = 24; shift >= 0; shift -= 8) frames.u8(streamId >>> shift & 255);
    frames.raw(payload);
  }

  #flush(): void {
    this.#socket.write(Buffer.from(this.#frames.peek(0)));
    this.#frames.clear();
  }
}

type FrameHead = readonly [type: number, flags: number, streamId: number];

function headOf({ protocol, host }: URL, path: string): Uint8Array {
  const [hpack, block] = [new HpackEncoder(), new ByteWriter()];
  hpack.limitTable(0);
  hpack.encode(block, null, {
    ":method": "POST",
    ":scheme": protocol.slice(0, -1),
    ":path": path,
    ":authority": host,
    "content-type": "application/grpc",
    te: "trailers",
  });
  return block.finish();
}
