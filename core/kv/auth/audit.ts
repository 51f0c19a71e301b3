// Records the author of each changed key.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { Command } from "../commands/command.ts";
import type { CommandResult } from "../commands/result.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
import type { Author } from "./auth_table.ts";
import { FIELD_BYTES_MAX } from "./caller.ts";

/** The keys that an entry changed. */
export interface ChangedKeys {
  /** The keys that its command wrote. */
  readonly put: readonly Key[];
  /** The keys that its command deleted. */
  readonly deleted: readonly Key[];
  /** The keys whose leases expired before its command. */
  readonly expired: readonly Key[];
}

/** A command that the store has applied. */
export interface AppliedCommand {
  /** The index of its entry. */
  readonly index: number;
  /** The command. */
  readonly command: Command;
  /** Its origin. */
  readonly author: Author;
  /** Its result. */
  readonly result: CommandResult;
  /** The changed keys; null if the audit was off before and after it. */
  readonly changed: ChangedKeys | null;
}

/**
 * Updates the authors of the keys that an entry has changed, and returns the keys.
 *
 * @param before The revisions before the entry, and before its command.
 */
export function recordAuthors(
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

/** Writes an author. */
export function writeAuthor(
  writer: ByteWriter,
  { timeMs, token, address, requestId }: Author,
): void {
  writer.varint(timeMs);
  for (const text of [token, address, requestId]) writer.byteString(text);
}

/** Reads an author. */
export function readAuthor(reader: ByteReader): Author {
  const text = () => reader.byteString(FIELD_BYTES_MAX);
  return { timeMs: reader.varint(), token: text(), address: text(), requestId: text() };
}
