// The memory that a large response of etcd's API holds until it is sent, over gRPC or the gateway:
// its window (reserved memory for encoding) and its pin (the values that a write returns). See
// ../../flow/mod.ts.

import { RESPONSE_MEMORY_WINDOW_BYTES, type ResponseMemoryRequest } from "../../flow/mod.ts";
import { encodedSizeUpToCutoff, type Message, type MessageType } from "./message_type.ts";
import { PagedList } from "./paged_list.ts";
import type { Call } from "./service.ts";

/**
 * Returns the memory to reserve for a response that is sent in chunks, and the data that it keeps
 * alive. The window of a read covers the values that it has copied from its view.
 */
export function responseMemoryRequest(
  type: MessageType,
  response: Message,
  call: Call,
): Pick<ResponseMemoryRequest, "sizeBytes" | "pin" | "overdraws"> {
  const objectBytes = OBJECT_OVERHEAD_BYTES * countSubmessagesInMemory(type, response);
  if (call.hasProposed === true) {
    const sizeBytes = objectBytes +
      encodedSizeUpToCutoff(type, response, { sizeBytesMax: Infinity });
    return {
      sizeBytes: RESPONSE_MEMORY_WINDOW_BYTES,
      pin: { kind: "values", sizeBytes },
      overdraws: true,
    };
  }
  // A short response asks for half a window, which still fits when long responses have taken all whole
  // ones. A response with many nested messages needs a whole one in any case, so it is not measured.
  const isShort = objectBytes < RESPONSE_MEMORY_WINDOW_BYTES / 2 &&
    encodedSizeUpToCutoff(type, response, { sizeBytesMax: RESPONSE_MEMORY_WINDOW_BYTES }) <
      RESPONSE_MEMORY_WINDOW_BYTES;
  if (isShort) return { sizeBytes: objectBytes + RESPONSE_MEMORY_WINDOW_BYTES / 2 };
  const copiedBytes = Math.min(call.view?.copiedBytes ?? 0, COPIED_BYTES_MAX);
  return { sizeBytes: objectBytes + RESPONSE_MEMORY_WINDOW_BYTES + copiedBytes };
}

/**
 * Whether a response can be encoded without pausing, judging by the size of its window: it is short
 * and has few nested messages. Copying its values takes less time than encoding one chunk of a
 * response with many.
 */
export function isQuickToEncode({ sizeBytes }: Pick<ResponseMemoryRequest, "sizeBytes">): boolean {
  return sizeBytes <=
    RESPONSE_MEMORY_WINDOW_BYTES / 2 + QUICK_ENCODE_SUBMESSAGES_MAX * OBJECT_OVERHEAD_BYTES;
}

const QUICK_ENCODE_SUBMESSAGES_MAX = 16;

/** A response holds no more of the values that its view has copied. Beyond that, it has pages. */
const COPIED_BYTES_MAX = 4 * RESPONSE_MEMORY_WINDOW_BYTES;

/**
 * Counts the nested messages of a response that are in memory at the same time. The encoder reads
 * one paged list after the other, so only the largest counts.
 */
function countSubmessagesInMemory(type: MessageType, response: Message): number {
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
const OBJECT_OVERHEAD_BYTES = 224;
