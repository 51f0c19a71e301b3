// Records the author of each changed key.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { Command } from "../commands/command.ts";
import type { CommandResult } from "../commands/result.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
import type { Author } from "./auth_table.ts";
import { CALLER_FIELD_BYTES_MAX } from "./caller.ts";

/** The keys that one log entry changed, as the audit reports them. */
export interface ChangedKeys {
  /** The keys that the entry's command wrote. */
  readonly put: readonly Key[];
  /** The keys that the entry's command deleted. */
  readonly deleted: readonly Key[];
  /** The keys that were deleted because their lease or deadline expired with this entry. */
  readonly expired: readonly Key[];
}

/** A command that the store has applied. */
export interface AppliedCommand {
  /** The log index of the command's entry. */
  readonly index: number;
  /** The decoded command. */
  readonly command: Command;
  /** Who sent the command, and the date of its entry. */
  readonly author: Author;
  /** The result of the command. */
  readonly result: CommandResult;
  /** The keys that the entry changed; null if auditing was off both before and after the command. */
  readonly changed: ChangedKeys | null;
}

/**
 * Updates the authors of the keys that an entry has changed, and returns the keys.
 *
 * @param before The store's revision before the entry, and before its command. Keys that changed
 *   between the two count as expired.
 */
export function recordKeyAuthors(
  { changes, records, auth: { authors }, revision: last }: KvState,
  author: Author,
  before: { readonly entry: number; readonly command: number },
): ChangedKeys {
  const changed = { put: [] as Key[], deleted: [] as Key[], expired: [] as Key[] };
  for (let revision = before.entry + 1; revision <= last; revision++) {
    const gone: Key[] = [];
    for (const key of changes.keysAt(revision)) {
      const kind = revision <= before.command
        ? "expired"
        : records.find(key) === undefined
        ? "deleted"
        : "put";
      changed[kind].push(key);
      if (kind === "put") authors.set(key, author);
      else gone.push(key);
    }
    authors.deleteAll(gone);
  }
  return changed;
}

/** Writes who last changed a key, and when, into a snapshot. */
export function writeAuthor(
  writer: ByteWriter,
  { timeMs, token, address, requestId }: Author,
): void {
  writer.varint(timeMs);
  for (const text of [token, address, requestId]) writer.byteString(text);
}

/** Reads what {@linkcode writeAuthor} wrote. */
export function readAuthor(reader: ByteReader): Author {
  const text = () => reader.byteString(CALLER_FIELD_BYTES_MAX);
  return { timeMs: reader.varint(), token: text(), address: text(), requestId: text() };
}
