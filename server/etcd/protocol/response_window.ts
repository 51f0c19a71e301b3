// The memory that a large response of etcd's API holds until it is sent, over gRPC or the gateway:
// its window and its pin (../../flow/mod.ts).

import { WINDOW_BYTES, type WindowRequest } from "../../flow/mod.ts";
import type { ServingNode } from "../../service/services.ts";
import { type Message, type MessageType, sizeOf } from "./message_type.ts";
import { PagedList } from "./paged_list.ts";
import type { Call } from "./service.ts";

/** Returns what a response holds while it is sent in pieces. The values of a read stay in the store. */
export function windowOf(
  type: MessageType,
  response: Message,
  { service, call }: { readonly service: ServingNode; readonly call: Call },
): Pick<WindowRequest, "sizeBytes" | "pin" | "overdraws"> {
  const objectBytes = OBJECT_BYTES * objectCountOf(type, response);
  if (call.hasProposed === true) {
    const sizeBytes = objectBytes + sizeOf(type, response, { sizeBytesMax: Infinity });
    return { sizeBytes: WINDOW_BYTES, pin: { kind: "values", sizeBytes }, overdraws: true };
  }
  // Half a window still fits when long responses have taken all whole ones.
  // Many messages need a whole one in any case, so they are not measured.
  const isShort = objectBytes < WINDOW_BYTES / 2 &&
    sizeOf(type, response, { sizeBytesMax: WINDOW_BYTES }) < WINDOW_BYTES;
  const sizeBytes = objectBytes + (isShort ? WINDOW_BYTES / 2 : WINDOW_BYTES);
  return { sizeBytes, pin: service.pinView() };
}

/**
 * Whether the response of a window needs no pause, since it is short and has few messages. To copy its
 * values takes less time than to encode one piece of many.
 */
export function isQuickToEncode({ sizeBytes }: Pick<WindowRequest, "sizeBytes">): boolean {
  return sizeBytes <= WINDOW_BYTES / 2 + QUICK_OBJECTS_MAX * OBJECT_BYTES;
}

const QUICK_OBJECTS_MAX = 16;

/** Counts the messages that are in memory at a time. The encoder reads one paged list after the other. */
function objectCountOf(type: MessageType, response: Message): number {
  let count = 0;
  let pagedCount = 0;
  const visit = ({ fields }: MessageType, message: Message): void => {
    count++;
    for (const { name, type, isList } of fields) {
      if (type === null) continue;
      const value = message[name];
      if (value instanceof PagedList) pagedCount = Math.max(pagedCount, value.heldCount);
      else if (value !== undefined) {
        for (const item of (isList ? value : [value]) as Message[]) visit(type, item);
      }
    }
  };
  visit(type, response);
  return count + pagedCount;
}

/** The memory of a record or another message, besides its bytes. */
const OBJECT_BYTES = 224;
