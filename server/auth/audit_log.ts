/**
 * The audit log of a node: a line of JSON for each change, in its data directory.
 *
 * @module
 */

import type { AppliedCommand, AuthChange, Author } from "@raftkv/core/kv";
import { authorJson, roleJson, tokenJson } from "../json/auth_json.ts";
import { keyText } from "../json/kv_json.ts";

/** The part of a line that says what happened. */
export interface Action {
  readonly action: string;
  readonly [detail: string]: unknown;
}

/** Options of the log. */
export interface AuditLogOptions {
  /** The data directory. */
  readonly directory: string;
  /** Receives the first of consecutive errors. The node goes on without these lines. */
  readonly onError: (error: unknown) => void;
  /** The size at which the file replaces the older one; 32 MiB if not given. */
  readonly fileBytesMax?: number;
}

/** Appends in the background and without syncs: after a crash, the node applies its entries again. */
export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #path: string;
  readonly #olderPath: string;
  /** The index of the last entry that has lines; null until the files were read. */
  #index: number | null = null;
  #pending = "";
  /** The fields of the last author: one command may have thousands of lines. */
  #last: { readonly author: Author; readonly json: string } | null = null;
  #writing: Promise<void> = Promise.resolve();
  /** Whether the file may end within a line. */
  #isTorn = false;
  #hasFailed = false;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#path = `${options.directory}/audit.log`;
    this.#olderPath = `${this.#path}.1`;
  }

  /** Adds the lines of a command, unless they are there from before a restart. */
  addCommand({ index, command, author, result, changed }: AppliedCommand): void {
    if (changed === null || index <= this.#lastIndex()) return;
    this.#index = index;
    const nobody = { ...author, token: "", address: "", requestId: "" };
    for (const key of changed.expired) this.add(nobody, { action: "expire", key: keyText(key) });
    if (result.kind === "refused" || ("replayed" in result && result.replayed)) return;
    const { revision } = result;
    for (const key of changed.put) this.add(author, { action: "put", key: keyText(key), revision });
    for (const key of changed.deleted) {
      this.add(author, { action: "delete", key: keyText(key), revision });
    }
    if (command.kind === "auth") {
      this.add(author, { action: command.change.kind, ...detailOf(command.change), revision });
    }
    if (command.kind === "compact") {
      this.add(author, { action: "compact", compactRevision: command.revision });
    }
  }

  /** Adds a line. */
  add(author: Author, action: Action): void {
    if (this.#pending.length > FILE_BYTES_MAX) return this.#fail("The disk is too slow");
    if (this.#pending === "") this.#writing = this.#writing.then(() => this.#write());
    if (this.#last?.author !== author) {
      this.#last = { author, json: JSON.stringify(authorJson(author)).slice(1, -1) };
    }
    this.#pending += `{${this.#last.json},${
      JSON.stringify(action).slice(1, -1)
    },"index":${this.#lastIndex()}}\n`;
  }

  /** Waits until all lines so far are in the file. */
  flush(): Promise<void> {
    return this.#writing;
  }

  /** Reads the lines so far, the oldest first. */
  async *read(): AsyncGenerator<Uint8Array> {
    using files = new DisposableStack();
    // Between two writes, so that no file is renamed meanwhile and each ends with a line.
    const opened = this.#writing.then(() =>
      [this.#olderPath, this.#path].flatMap((path) => files.use(open(path)) ?? [])
        .map((file) => ({ file, sizeBytes: file.statSync().size }))
    );
    this.#writing = opened.then(() => {}, () => {});
    for (const { file, sizeBytes } of await opened) {
      for (let left = sizeBytes; left > 0;) {
        const bytes = new Uint8Array(Math.min(left, READ_BYTES));
        const count = await file.read(bytes);
        if (count === null) break;
        left -= count;
        yield bytes.subarray(0, count);
      }
    }
  }

  async #write(): Promise<void> {
    const text = (this.#isTorn ? "\n" : "") + this.#pending;
    this.#pending = "";
    try {
      await Deno.writeTextFile(this.#path, text, { append: true, mode: 0o600 });
      this.#isTorn = this.#hasFailed = false;
      const { size } = await Deno.stat(this.#path);
      if (size >= (this.#options.fileBytesMax ?? FILE_BYTES_MAX)) {
        await Deno.rename(this.#path, this.#olderPath);
      }
    } catch (error) {
      this.#isTorn = true;
      this.#fail(error);
    }
  }

  #lastIndex(): number {
    if (this.#index !== null) return this.#index;
    let tail = "";
    try {
      tail = tailOf(this.#olderPath) + tailOf(this.#path);
    } catch (error) {
      this.#fail(error);
    }
    this.#isTorn = tail !== "" && !tail.endsWith("\n");
    const last = Number([...tail.matchAll(/"index":(\d+)\}\n/g)].at(-1)?.[1] ?? 0);
    // The torn line may be one of that entry: better twice than never.
    return this.#index = this.#isTorn ? Math.max(0, last - 1) : last;
  }

  #fail(cause: unknown): void {
    if (!this.#hasFailed) this.#options.onError(new Error(`Cannot write the audit log: ${cause}`));
    this.#hasFailed = true;
  }
}

function detailOf(change: AuthChange): object {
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

function open(path: string): Deno.FsFile | null {
  try {
    return Deno.openSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

function tailOf(path: string): string {
  using file = open(path);
  if (file === null) return "";
  const bytes = new Uint8Array(Math.min(READ_BYTES, file.statSync().size));
  file.seekSync(-bytes.length, Deno.SeekMode.End);
  return new TextDecoder().decode(bytes.subarray(0, file.readSync(bytes) ?? 0));
}

const FILE_BYTES_MAX = 33_554_432;
const READ_BYTES = 65_536;
