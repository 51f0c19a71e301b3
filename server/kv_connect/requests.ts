// Reads the requests of KV Connect, whichever protocol has carried them.

import { ApiError } from "@raftkv/core/api";
import { DecodeError } from "@raftkv/core/codec";
import type { AtomicWriteCommand } from "@raftkv/core/kv";
import {
  ATOMIC_WRITE,
  type AtomicWrite,
  type MessageCodec,
  SNAPSHOT_READ,
} from "@raftkv/core/kv-connect";
import { type Steps, workOfBytes } from "../steps.ts";
import type { Database } from "./database.ts";
import { rangesOf, type WantedRange } from "./snapshot_read.ts";
import { commandOf } from "./write_command.ts";

/** The default time limit of a read, which a client repeats. */
export const READ_MS = 5_000;
/** The default time limit of a write. An unknown outcome is a problem for the client's program. */
export const WRITE_MS = 30_000;

/** Returns the ranges of a `SnapshotRead`. */
export function* translateRead(
  database: Database,
  body: Uint8Array,
): Steps<readonly WantedRange[]> {
  return yield* rangesOf({ database }, yield* parseMessage(SNAPSHOT_READ, body));
}

/** Returns an `AtomicWrite`, and its command. */
export function* translateWrite(
  database: Database,
  body: Uint8Array,
): Steps<{ readonly write: AtomicWrite; readonly command: AtomicWriteCommand }> {
  const write = yield* parseMessage(ATOMIC_WRITE, body);
  return { write, command: yield* commandOf(database, write) };
}

/**
 * Decodes a message.
 *
 * @throws {ApiError} `invalid_body`
 */
export function* parseMessage<Message>(
  codec: MessageCodec<Message>,
  body: Uint8Array,
): Steps<Message> {
  yield workOfBytes(body.length);
  try {
    return codec.decode(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new ApiError("invalid_body", `The body is not a valid request: ${error.reason}.`);
  }
}
