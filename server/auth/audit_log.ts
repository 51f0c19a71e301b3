// The audit log of a node, in its data directory: a line of JSON for each change while auditing is on.

import { Buffer } from "node:buffer";
import type { AppliedCommand, AuthChange, Author, Key } from "@raftkv/core/kv";
import { authorJson, roleJson, tokenJson } from "../json/auth_json.ts";
import { keyText } from "../json/kv_json.ts";
import type { FileReader, Host } from "../host/host.ts";

/** The fields of an audit line that say what happened: the name of the action and its details. */
export interface AuditAction {
  readonly action: string;
  readonly [detail: string]: unknown;
}

interface AuditLogOptions {
  readonly host: Host;
  readonly directory: string;
  /**
   * Called for the first error of a run of failed writes. The node continues, and the lines are
   * lost.
   */
  readonly onError: (error: unknown) => void;
  /** The size at which `audit.log` is rotated to `audit.log.1`, replacing that; 32 MiB by default. */
  readonly fileBytesMax?: number;
}

/**
 * Audit lines of one author that wait to be written. They are turned into text only then, since one
 * command may change thousands of keys.
 */
interface PendingLines {
  readonly author: Author;
  readonly index: number;
  readonly actions: Iterable<AuditAction>;
}

/**
 * Writes the audit log in the background. Responses do not wait for it to be synced: after a crash,
 * the node applies its log entries again, which adds the missing lines of those entries.
 */
export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #path: string;
  readonly #olderPath: string;
  /** The log index of the last entry that has audit lines; null until the files have been read. */
  #index: number | null = null;
  #pending: PendingLines[] = [];
  /** The estimated size of the pending lines. */
  #pendingBytes = 0;
  #writing: Promise<void> = Promise.resolve();
  #unsyncedBytes = 0;
  #readers = 0;
  /** Whether the file may end in the middle of a line, after a crash or a failed write. */
  #isTorn = false;
  #hasFailed = false;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#path = `${options.directory}/audit.log`;
    this.#olderPath = `${this.#path}.1`;
  }

  /**
   * Adds the audit lines for an applied command, unless they were already written before a restart.
   */
  addCommand({ index, command, author, result, changed }: AppliedCommand): void {
    if (changed === null || index <= this.#lastIndex()) return;
    this.#index = index;
    const nobody = { ...author, token: "", address: "", requestId: "" };
    this.#addKeys(nobody, changed.expired, { action: "expire" });
    if (result.kind === "refused" || ("replayed" in result && result.replayed)) return;
    const { revision } = result;
    this.#addKeys(author, changed.put, { action: "put", revision });
    this.#addKeys(author, changed.deleted, { action: "delete", revision });
    if (command.kind === "auth") {
      this.add(author, {
        action: command.change.kind,
        ...authChangeAuditFields(command.change),
        revision,
      });
    }
    if (result.kind === "compacted") {
      this.add(author, { action: "compact", compactRevision: result.compactRevision });
    }
  }

  add(author: Author, action: AuditAction): void {
    this.#queue(author, {
      actions: [action],
      sizeBytes: LINE_OVERHEAD_BYTES + JSON.stringify(action).length,
    });
  }

  #addKeys(author: Author, keys: readonly Key[], { action, revision }: AuditAction): void {
    if (keys.length === 0) return;
    this.#queue(author, {
      actions: keys.values().map((key) => ({ action, key: keyText(key), revision })),
      sizeBytes: keys.reduce((sum, key) => sum + LINE_OVERHEAD_BYTES + key.length, 0),
    });
  }

  #queue(
    author: Author,
    { actions, sizeBytes }: { readonly actions: Iterable<AuditAction>; readonly sizeBytes: number },
  ): void {
    if (this.#pendingBytes > FILE_BYTES_MAX) return this.#fail("The disk is too slow");
    if (this.#pending.length === 0) this.#writing = this.#writing.then(() => this.#write());
    this.#pending.push({ author, actions, index: this.#lastIndex() });
    this.#pendingBytes += sizeBytes;
  }

  /** Waits until all lines so far are in the file, or their write has failed. */
  flush(): Promise<void> {
    return this.#writing;
  }

  /** Yields the content of both audit files as it is now, oldest lines first. */
  async *read(): AsyncGenerator<Uint8Array> {
    const { disk } = this.#options.host;
    using files = new DisposableStack();
    this.#readers++;
    files.defer(() => this.#readers--);
    // Open the files between two writes, so that none is rotated meanwhile and each ends with a
    // complete line.
    const opened = this.#writing.then(async () => {
      const found: { readonly file: FileReader; readonly sizeBytes: number }[] = [];
      for (const path of [this.#olderPath, this.#path]) {
        const file = files.use(await disk.openReader(path));
        if (file !== null) found.push({ file, sizeBytes: (await disk.stat(path))?.sizeBytes ?? 0 });
      }
      return found;
    });
    this.#writing = opened.then(() => {}, () => {});
    for (const { file, sizeBytes } of await opened) {
      for (let left = sizeBytes; left > 0;) {
        const bytes = new Uint8Array(Math.min(left, CHUNK_BYTES));
        const count = await file.read(bytes);
        if (count === null) break;
        left -= count;
        yield bytes.subarray(0, count);
      }
    }
  }

  /**
   * Removes the pending lines from the queue and encodes them. It pauses for other work in between,
   * unless too many new lines pile up meanwhile.
   */
  async #takePending(): Promise<Uint8Array> {
    const { scheduler } = this.#options.host;
    const pending = this.#pending;
    this.#pending = [];
    this.#pendingBytes = 0;
    const chunks: Uint8Array[] = [];
    let text = this.#isTorn ? "\n" : "";
    for (const { author, index, actions } of pending) {
      const head = JSON.stringify(authorJson(author)).slice(0, -1);
      for (const action of actions) {
        text += `${head},${JSON.stringify(action).slice(1, -1)},"index":${index}}\n`;
        if (text.length < CHUNK_BYTES) continue;
        chunks.push(Buffer.from(text));
        text = "";
        if (scheduler.isSpent && this.#pendingBytes < BACKLOG_BYTES_TO_STOP_YIELDING) {
          await scheduler.pause("prompt");
        }
      }
    }
    return Buffer.concat([...chunks, Buffer.from(text)]);
  }

  async #write(): Promise<void> {
    const { host: { disk }, fileBytesMax = FILE_BYTES_MAX } = this.#options;
    try {
      await this.#append(await this.#takePending());
      const sizeBytes = (await disk.stat(this.#path))?.sizeBytes ?? 0;
      if (sizeBytes >= fileBytesMax) await this.#rotate();
    } catch (error) {
      this.#isTorn = true;
      this.#fail(error);
    }
  }

  async #rotate(): Promise<void> {
    const isRead = this.#readers > 0;
    await this.#options.host.disk.rename(this.#path, this.#olderPath).catch((error) => {
      // Windows may refuse to replace a file that is being read. The next write tries again.
      if (!isRead) throw error;
    });
  }

  async #append(lines: Uint8Array): Promise<void> {
    using file = await this.#options.host.disk.openWriter(this.#path, "append");
    await file.write(lines);
    this.#isTorn = this.#hasFailed = false;
    if ((this.#unsyncedBytes += lines.length) < UNSYNCED_BYTES_MAX) return;
    this.#unsyncedBytes = 0;
    await file.sync();
  }

  #lastIndex(): number {
    if (this.#index !== null) return this.#index;
    let tail = "";
    try {
      tail = this.#tailOf(this.#olderPath) + this.#tailOf(this.#path);
    } catch (error) {
      this.#fail(error);
    }
    this.#isTorn = tail !== "" && !tail.endsWith("\n");
    const last = Number([...tail.matchAll(/"index":(\d+)\}\n/g)].at(-1)?.[1] ?? 0);
    // The incomplete line may belong to the last entry, so write that entry's lines again.
    // Duplicates are better than a gap.
    return this.#index = this.#isTorn ? Math.max(0, last - 1) : last;
  }

  #tailOf(path: string): string {
    const bytes = this.#options.host.disk.readTail(path, CHUNK_BYTES);
    return bytes === null ? "" : new TextDecoder().decode(bytes);
  }

  #fail(cause: unknown): void {
    if (!this.#hasFailed) this.#options.onError(new Error(`Cannot write the audit log: ${cause}`));
    this.#hasFailed = true;
  }
}

function authChangeAuditFields(change: AuthChange): object {
  switch (change.kind) {
    case "settings":
      return { enabled: change.enabled ?? undefined, audit: change.audit ?? undefined };
    case "put_role":
      return roleJson(change.role);
    case "create_token":
      return tokenJson(change.token);
    default:
      return { name: change.name };
  }
}

const FILE_BYTES_MAX = 33_554_432;
const BACKLOG_BYTES_TO_STOP_YIELDING = FILE_BYTES_MAX / 8;
const CHUNK_BYTES = 65_536;
/**
 * The audit log is synced after this many bytes. Otherwise the rename at a rotation would flush the
 * whole file, and syncs of the Raft log would wait for that.
 */
const UNSYNCED_BYTES_MAX = 1_048_576;
/** The typical size of an audit line without its action, for estimating the size of pending lines. */
const LINE_OVERHEAD_BYTES = 160;
