// The ids by which operators refer to failed and delayed messages.

import {
  formatTimeKeyPart,
  keyInQueue,
  partsInQueueOf,
  placeInQueueOf,
  prefixOfQueue,
  type QueueFolder,
  timeMsOfKey,
} from "@raftkv/core/queues";

/** The beginning of the id of a message that has a `messageId`, which is the rest. */
export const MESSAGE_ID_PREFIX = "id:";

/**
 * Returns the id of a message: its `messageId`, or else the time, serial and revision of its key, as in
 * `mjn3k2xq-4f-1a2`. For a key in any other format, the id is a slash followed by the rest of the key.
 */
export function idOfKey(key: string): string {
  const [folder, , messageId] = partsInQueueOf(key) ?? [];
  if (folder === "delayed+ids") return MESSAGE_ID_PREFIX + messageId;
  const rest = key.slice(placeInQueueOf(key)!.prefix.length + 1);
  const [, serial, revision] = /^'[^']+'\/'([\da-z]{8})'\/'([\da-f]{16})0000'$/.exec(rest) ?? [];
  const id = [timeMsOfKey(key)?.toString(36), serial, revision]
    .map((part = "") => part.replace(/^0{1,15}(?=.)/, "")).join("-");
  return keyPartsOfId(id)?.map((part) => `'${part}'`).join("/") === rest ? id : `/${rest}`;
}

/** Returns the key of a message without a `messageId`; null if the id is malformed. */
export function keyOfId(
  id: string,
  { path, folder }: { readonly path: string; readonly folder: QueueFolder },
): string | null {
  if (id.startsWith("/")) return prefixOfQueue(path, folder) + id.slice(1);
  const parts = keyPartsOfId(id);
  return parts && keyInQueue(path, folder, ...parts);
}

function keyPartsOfId(id: string): readonly string[] | null {
  const [, time, serial = "", revision = ""] =
    /^([\da-z]{1,9})-([\da-z]{1,8})-([\da-f]{1,16})$/.exec(id) ?? [];
  if (time === undefined) return null;
  const versionstamp = `${revision.padStart(16, "0")}0000`;
  return [formatTimeKeyPart(parseInt(time, 36)), serial.padStart(8, "0"), versionstamp];
}
