// The clients of the loads of etcd's API, over gRPC and the gateway.

import { Buffer } from "node:buffer";
import { type ClientHttp2Stream, connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { messageTypeNamed } from "../../server/etcd/protocol/message_type.ts";
import type { Method } from "../../server/etcd/protocol/methods.ts";
import { decode } from "../../server/etcd/protocol/protobuf.ts";
import { MESSAGE_PREFIX_BYTES } from "../../server/listener/grpc.ts";
import type { Sender } from "./senders.ts";
import { times } from "./store.ts";

/** The behaviour of a client of gRPC, besides its request. */
export interface GrpcOptions {
  /** The calls that it makes at once. */
  readonly copies?: number | undefined;
  /** The number of responses after which it disconnects. Without it, it reads a stream until `over`. */
  readonly responses?: number | undefined;
  /** Called at the first response of each call. */
  readonly onBegun?: () => void;
}

/** Creates the sender of calls on a connection of their own. An answer is `ok` or the text of a failure. */
export function grpcSender(method: Method, body: Uint8Array, options: GrpcOptions = {}): Sender {
  const { copies = 1, responses } = options;
  const head = { ":method": "POST", ":path": method.grpcPath, "content-type": "application/grpc" };
  return async ({ url, token }, over) => {
    const session = connect(url, { maxSessionMemory: 1_000 }).on("error", () => {});
    // A client that does not know the node's settings yet opens only a hundred streams.
    await new Promise((resolve) => session.once("remoteSettings", resolve).once("close", resolve));
    const isOver = method.kind === "unary" || responses !== undefined ? [] : [whenOver(over)];
    const answers = await Promise.all(times(copies, () => {
      const stream = session.request({ ...head, token }).on("error", () => {});
      stream.end(body);
      return Promise.race([statusOf(stream), readResponses(stream, method, options), ...isOver]);
    }));
    session.destroy();
    // The work of ending the watches belongs to the load.
    if (responses !== undefined) await delay(ENDING_MS);
    return answers;
  };
}

/** Creates the sender of a request to the gateway. */
export function gatewaySender({ kind, gatewayPaths }: Method, body: Uint8Array): Sender {
  return async ({ url, token }, over) => {
    const signal = kind === "unary" ? null : over;
    try {
      const response = await fetch(`${url}/v3${gatewayPaths[0]}`, {
        method: "POST",
        headers: { authorization: token },
        body: body as BodyInit,
        signal,
      });
      if (!response.ok) return [(await response.json()).message ?? `${response.status}`];
      await response.body?.pipeTo(new WritableStream());
    } catch (error) {
      if (signal?.aborted !== true) return [`${error}`];
    }
    return ["ok"];
  };
}

function whenOver(over: AbortSignal): Promise<string> {
  return new Promise((resolve) => {
    if (over.aborted) resolve("ok");
    else over.addEventListener("abort", () => resolve("ok"));
  });
}

function statusOf(stream: ClientHttp2Stream): Promise<string> {
  return new Promise((resolve) => {
    const onFields = ({ "grpc-status": code, "grpc-message": text }: Record<string, unknown>) => {
      if (code !== undefined) resolve(code === "0" ? "ok" : decodeURIComponent(`${text}`));
    };
    stream.on("response", onFields).on("trailers", onFields).on("close", () => resolve("closed"));
  });
}

/** Discards the responses of a call. Resolves at the last one that the client waits for. */
function readResponses(
  stream: ClientHttp2Stream,
  method: Method,
  { responses = Infinity, onBegun }: GrpcOptions,
): Promise<string> {
  let count = 0;
  let unread: Buffer = Buffer.alloc(0);
  /** The rest of a long message, which is not kept. */
  let skippedBytes = 0;
  return new Promise((resolve) => {
    const onMessage = (isCanceled: boolean) => {
      if (++count === 1) onBegun?.();
      if (isCanceled || count === responses) resolve(isCanceled ? "canceled" : "ok");
    };
    stream.on("data", (bytes: Buffer) => {
      const skipped = Math.min(skippedBytes, bytes.length);
      if (skipped > 0 && (skippedBytes -= skipped) === 0) onMessage(false);
      unread = Buffer.concat([unread, bytes.subarray(skipped)]);
      while (unread.length >= MESSAGE_PREFIX_BYTES) {
        const end = MESSAGE_PREFIX_BYTES + unread.readUInt32BE(1);
        if (end <= SHORT_BYTES && end > unread.length) return;
        const message = unread.subarray(MESSAGE_PREFIX_BYTES, end);
        skippedBytes = Math.max(0, end - unread.length);
        unread = unread.subarray(end);
        if (skippedBytes > 0) return;
        onMessage(
          end <= SHORT_BYTES &&
            decode(messageTypeNamed(method.response), message).canceled === true,
        );
      }
    });
  });
}

/** A response that cancels a watch is no longer than this. */
const SHORT_BYTES = 256;
const ENDING_MS = 2_000;
