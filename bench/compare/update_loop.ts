/**
 * A closed loop of Kubernetes' update: put a key if it still has the revision that the client last saw.
 * `h2load` cannot send it, since each request depends on the last response. A general client of HTTP/2
 * would take more CPU than the servers, so this one writes and reads the frames itself.
 *
 * @module
 */

import { bytesOf, ByteWriter } from "@raftkv/core/codec";
import { typeOf } from "../../server/etcd/protocol/message_type.ts";
import { CompareTarget, type Decoded } from "../../server/etcd/protocol/messages.ts";
import { METHODS } from "../../server/etcd/protocol/methods.ts";
import { decode } from "../../server/etcd/protocol/protobuf.ts";
import { PREFIX_BYTES } from "../../server/listener/grpc.ts";
import { FLAG, FRAME, u32At } from "../../server/listener/http2/frames.ts";
import { HpackEncoder } from "../../server/listener/http2/hpack.ts";
import { callOf } from "./grpc.ts";
import { type Load, type LoadResult, measured, VALUE } from "./load.ts";

/**
 * Loads one node. Each client has a connection and a new key.
 *
 * @throws if an update fails
 */
export function updateLoop(
  url: string,
  { clients, seconds }: Pick<Load, "clients" | "seconds">,
): Promise<LoadResult> {
  const untilMs = performance.now() + seconds * 1_000;
  const value = bytesOf(VALUE);
  return measured(async (latencies) => {
    await Promise.all(Array.from({ length: clients }, async () => {
      using connection = await Connection.open(new URL(url));
      const key = `/registry/pods/${crypto.randomUUID()}`;
      const [success, failure] = [[{ requestPut: { key, value } }], [{ requestRange: { key } }]];
      for (let modRevision = 0, startMs; (startMs = performance.now()) < untilMs;) {
        const compare = [{ target: CompareTarget.MOD, key, modRevision }];
        const bytes = await connection.call(callOf("txn", { compare, success, failure }).body);
        const { succeeded, header } = decode(typeOf("TxnResponse"), bytes) as Decoded<
          "TxnResponse"
        >;
        if (!succeeded) throw new Error(`Cannot use a load: The update of ${key} has failed`);
        modRevision = Number(header!.revision);
        latencies.push(performance.now() - startMs);
      }
    }));
  });
}

/** Carries one small transaction at a time. */
class Connection implements Disposable {
  readonly #socket: Deno.TcpConn;
  readonly #head: Uint8Array;
  readonly #space = new Uint8Array(16_384);
  #unread = this.#space.subarray(0, 0);
  /** The frames that leave with the next request. */
  readonly #frames = new ByteWriter(1_024);
  readonly #response = new ByteWriter(1_024);
  #streamId = -1;

  static async open({ hostname, port, host }: URL): Promise<Connection> {
    return new Connection(await Deno.connect({ hostname, port: Number(port) }), host);
  }

  private constructor(socket: Deno.TcpConn, host: string) {
    this.#socket = socket;
    socket.setNoDelay(true);
    // Without a table, every call can repeat the block.
    const [hpack, block] = [new HpackEncoder(), new ByteWriter()];
    hpack.limitTable(0);
    hpack.encode(block, null, {
      ...{ ":method": "POST", ":scheme": "http", ":path": METHODS.txn.grpcPath },
      ...{ ":authority": host, "content-type": "application/grpc", te: "trailers" },
    });
    this.#head = block.finish();
    this.#frames.raw(bytesOf("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#add([FRAME.settings, 0, 0], new Uint8Array());
    this.#add([FRAME.windowUpdate, 0, 0], Uint8Array.of(0x40, 0, 0, 0));
  }

  /** Sends a request, and returns the response without its prefix, valid until the next call. */
  async call(body: Uint8Array): Promise<Uint8Array> {
    this.#streamId += 2;
    this.#add([FRAME.headers, FLAG.endHeaders, this.#streamId], this.#head);
    this.#add([FRAME.data, FLAG.endStream, this.#streamId], body);
    await this.#socket.write(this.#frames.peek(0));
    this.#frames.clear();
    this.#response.clear();
    for (;;) {
      while (this.#unread.length < 9 + (u32At(this.#unread, 0) >>> 8)) await this.#read();
      const [type, flags] = [this.#unread[3]!, this.#unread[4]!];
      const payload = this.#unread.subarray(9, 9 + (u32At(this.#unread, 0) >>> 8));
      this.#unread = this.#unread.subarray(9 + payload.length);
      if (type === FRAME.data) this.#response.raw(payload);
      if ((type === FRAME.settings || type === FRAME.ping) && (flags & FLAG.ack) === 0) {
        this.#add([type, FLAG.ack, 0], type === FRAME.ping ? payload : new Uint8Array());
      }
      if (type === FRAME.headers && (flags & FLAG.endStream) !== 0) break;
    }
    // A call that fails has no message.
    if (this.#response.sizeBytes === 0) throw new Error("Cannot use a load: A call has failed");
    return this.#response.peek(PREFIX_BYTES);
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }

  async #read(): Promise<void> {
    const keptBytes = this.#unread.length;
    this.#space.set(this.#unread);
    const sizeBytes = await this.#socket.read(this.#space.subarray(keptBytes));
    if (sizeBytes === null) throw new Error("Cannot use a load: The node has closed a connection");
    this.#unread = this.#space.subarray(0, keptBytes + sizeBytes);
  }

  #add([type, flags, streamId]: readonly [number, number, number], payload: Uint8Array): void {
    const frames = this.#frames;
    for (let shift = 16; shift >= 0; shift -= 8) frames.u8(payload.length >>> shift & 255);
    frames.u8(type);
    frames.u8(flags);
    for (let shift = 24; shift >= 0; shift -= 8) frames.u8(streamId >>> shift & 255);
    frames.raw(payload);
  }
}
