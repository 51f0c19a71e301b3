// Reads the requests of KV Connect, whichever protocol has carried them.

import { ApiError } from "@raftkv/core/api";
import { DecodeError } from "@raftkv/core/codec";
import type { AtomicWriteCommand } from "@raftkv/core/kv";
import { ATOMIC_WRITE, type MessageCodec, SNAPSHOT_READ } from "@raftkv/core/kv-connect";
import { DecodedMessage } from "../operations/operation.ts";
import { type Steps, workUnitsForBytes } from "../steps.ts";
import type { Database } from "./database.ts";
import { type RequestedRange, translateReadRanges } from "./snapshot_read.ts";
import { commandOf } from "./write_command.ts";

/** The default timeout of a read. It can be short, since a client retries a read. */
export const READ_TIMEOUT_MS_DEFAULT = 5_000;
/**
 * The default timeout of a write. It is long, since an unknown outcome is a problem for the
 * client's program.
 */
export const WRITE_TIMEOUT_MS_DEFAULT = 30_000;

/** Decodes a `SnapshotRead` message, and translates its ranges into ranges of the store. */
export function* decodeReadToStoreRanges(
  database: Database,
  body: Uint8Array | DecodedMessage,
): Steps<readonly RequestedRange[]> {
  return yield* translateReadRanges({ database }, yield* parseMessage(SNAPSHOT_READ, body));
}

/** Decodes an `AtomicWrite` message into the store command that it becomes. */
export function* decodeWriteToStoreCommand(
  database: Database,
  body: Uint8Array | DecodedMessage,
): Steps<AtomicWriteCommand> {
  return yield* commandOf(database, yield* parseMessage(ATOMIC_WRITE, body));
}

/**
 * Decodes a message, unless it comes from the node's own thread.
 *
 * @throws {ApiError} `invalid_body`
 */
export function* parseMessage<Message>(
  codec: MessageCodec<Message>,
  body: Uint8Array | DecodedMessage,
): Steps<Message> {
  if (body instanceof DecodedMessage) return body.fields as Message;
  yield workUnitsForBytes(body.length);
  try {
    return codec.decode(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new ApiError("invalid_body", `The body is not a valid request: ${error.reason}.`);
  }
}
