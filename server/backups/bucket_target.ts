// A bucket as a target. It stores each file as numbered objects, of which the last is marked:
// `NAME.UPLOAD.KEY.0`, `….1`, `….2.end`. UPLOAD is random, so no object ever gets two contents. KEY
// identifies the backup key. A listing thus shows which files are complete, and which key opens them.

import { createHmac } from "node:crypto";
import { errorMessageOf } from "@raftkv/core";
import { concatBytes } from "@raftkv/core/bytes";
import { BackupDamagedError } from "@raftkv/storage/backup";
import {
  bucketAddressOf,
  type BucketConfig,
  currentBackupKeys,
} from "../config/bucket_settings.ts";
import type { Bucket, BucketObject } from "../host/bucket.ts";
import type { Host } from "../host/host.ts";
import { BackupGoneError, BackupKeyError, type BackupTarget, type Folder } from "./target.ts";

/**
 * The size of a full object. After larger buffers are freed, the C library keeps their memory: with 8 MiB,
 * a busy node grew by 200 MiB.
 */
export const OBJECT_BYTES = 1_048_576;
/** The objects of one file that are on their way at a time. */
const PARALLEL_PUTS = 4;

/** A request may take this long, plus the time of its bytes on its share of a link of 800 kbit/s. */
const REQUEST_MS_MAX = 10_000;
const BYTES_PER_MS_MIN = 100;
const LISTING_BYTES = 500_000;
/** An unfinished upload counts as abandoned if other objects are this much newer. */
const DRAFT_AGE_MS_MAX = 3_600_000;

const OBJECT_NAME_PATTERN = /^(.+)\.([\da-f]{16})\.([\da-f]{8})\.(\d+)(\.end)?$/;

/** The objects of one attempt to store a file. */
interface Upload {
  readonly keyId: string;
  /** The objects by their numbers, with holes where one is missing. */
  readonly objects: BucketObject[];
  isFinished: boolean;
}

/** Keeps backups in a bucket, which all members share. */
export class BucketTarget implements BackupTarget {
  readonly isRemote = true;
  readonly location: string;
  readonly #config: BucketConfig;
  readonly #host: Host;
  readonly #bucket: Bucket;
  readonly #signal: AbortSignal;
  /** The known uploads, by the name of their file and then by their id. */
  readonly #uploads = new Map<string, Map<string, Upload>>();

  /** @param options `signal` aborts all requests. */
  constructor(config: BucketConfig, { host, signal }: { host: Host; signal: AbortSignal }) {
    this.location = `s3://${config.bucket}/${config.prefix}`.slice(0, -1);
    this.#config = config;
    this.#host = host;
    this.#bucket = host.openBucket(bucketAddressOf(config));
    this.#signal = signal;
  }

  get keyId(): string {
    return keyIdOf(currentBackupKeys(this.#config)[0]!);
  }

  async list(folder: Folder): ReturnType<BackupTarget["list"]> {
    const start = `${folder}raftkv-`;
    await this.#scan(start);
    const keyIds = currentBackupKeys(this.#config).map(keyIdOf);
    return [...this.#uploads.keys()].flatMap((name) => {
      const upload = name.startsWith(start) ? this.#finishedUploadOf(name) : undefined;
      if (upload === undefined) return [];
      const place = keyIds.indexOf(upload.keyId);
      return {
        name: name.slice(folder.length),
        isIncomplete: Array.from(upload.objects).some((object) => object === undefined),
        ...place !== 0 && { key: place < 0 ? "unknown" as const : "earlier" as const },
      };
    });
  }

  async *get(path: string): AsyncGenerator<Uint8Array> {
    const name = this.#nameOf(path);
    if (!this.#uploads.has(name)) await this.#scan(name);
    const upload = this.#finishedUploadOf(name);
    if (upload === undefined) throw new BackupGoneError(path);
    const key = currentBackupKeys(this.#config).find((each) => keyIdOf(each) === upload.keyId);
    if (key === undefined) throw new BackupKeyError(path);
    let offsetBytes = 0;
    for (const [number, object] of upload.objects.entries()) {
      const bytes = object === undefined ? "missing" : await this.#request(
        object.sizeBytes,
        (signal) => this.#bucket.get(object.name, { key, signal }),
      ).catch(this.#failureTo(`read "${path}"`));
      if (bytes === "missing" && object !== undefined) throw new BackupGoneError(path);
      if (typeof bytes === "string") {
        const reason = `Its object number ${number} is ${bytes}`;
        throw new BackupDamagedError({ file: path, offsetBytes, reason });
      }
      offsetBytes += bytes.length;
      yield bytes;
    }
  }

  async put(...[path, chunks, verify = drain]: Parameters<BackupTarget["put"]>): Promise<true> {
    const key = currentBackupKeys(this.#config)[0]!;
    const stem = `${this.#nameOf(path)}.${this.#host.randomBytes(8).toHex()}.${keyIdOf(key)}`;
    const held: Uint8Array[] = [];
    const sending: Promise<void>[] = [];
    let [number, heldBytes] = [0, 0];
    const send = async (mark: "" | ".end") => {
      const name = `${stem}.${number++}${mark}`;
      const bytes = held.length === 1 ? held.pop()! : concatBytes(held.splice(0));
      heldBytes = 0;
      await this.#request(bytes.length, (signal) => this.#bucket.put(name, bytes, { key, signal }));
      this.#add({ name, sizeBytes: bytes.length, modifiedMs: NaN });
    };
    try {
      // Reading it back would cost as much again, so the content is verified on its way.
      await verify(async function* () {
        for await (const chunk of chunks) {
          if (heldBytes > 0 && (number === 0 || heldBytes + chunk.length > OBJECT_BYTES)) {
            if (sending.length === PARALLEL_PUTS) await sending.shift();
            sending.push(send(""));
            sending.at(-1)!.catch(() => {});
          }
          held.push(chunk);
          heldBytes += chunk.length;
          yield chunk;
        }
      }());
      await Promise.all(sending);
    } finally {
      await Promise.allSettled(sending);
    }
    await send(".end");
    return true;
  }

  async remove(path: string): Promise<void> {
    const name = this.#nameOf(path);
    if (!this.#uploads.has(name)) await this.#scan(name);
    for (const upload of this.#uploads.get(name)?.values() ?? []) await this.#removeUpload(upload);
    this.#uploads.delete(name);
  }

  sizeBytesOf(path: string): Promise<number | null> {
    const objects = this.#finishedUploadOf(this.#nameOf(path))?.objects;
    return Promise.resolve(objects?.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? null);
  }

  async prepare(storeId: string): Promise<void> {
    const all = [...this.#uploads].flatMap(([name, uploads]) =>
      Array.from(
        uploads.values(),
        (upload) => ({ name, upload, atMs: upload.objects.at(-1)!.modifiedMs }),
      )
    );
    const newestMs = all.reduce((most, { atMs }) => atMs > most ? atMs : most, 0);
    for (const { name, upload, atMs } of all) {
      const isAbandoned = !upload.isFinished && newestMs - atMs > DRAFT_AGE_MS_MAX;
      // Without the right to delete, backups go on, and their rotation reports that.
      if (isAbandoned && name.includes(storeId)) await this.#removeUpload(upload).catch(() => {});
    }
  }

  sync(): Promise<void> {
    return Promise.resolve();
  }

  /** Removes the marked object first, so that the rest counts as an unfinished upload. */
  async #removeUpload({ objects }: Upload): Promise<void> {
    for (const { name } of objects.filter(Boolean).reverse()) {
      await this.#request(0, (signal) => this.#bucket.remove(name, { signal }))
        .catch(this.#failureTo("delete old backups"));
    }
  }

  /** Replaces what is known of the objects whose names begin with `start`. */
  async #scan(start: string): Promise<void> {
    const objects: BucketObject[] = [];
    let after: string | null = null;
    do {
      const page: Awaited<ReturnType<Bucket["list"]>> = await this.#request(
        LISTING_BYTES,
        (signal) => this.#bucket.list(start, { after, signal }),
      );
      objects.push(...page.objects);
      after = page.next;
    } while (after !== null);
    for (const name of this.#uploads.keys()) if (name.startsWith(start)) this.#uploads.delete(name);
    for (const object of objects) this.#add(object);
  }

  #add(object: BucketObject): void {
    const [, name, id, keyId, number, mark] = OBJECT_NAME_PATTERN.exec(object.name) ?? [];
    if (name === undefined || number!.length > 6) return;
    const upload = this.#uploads.getOrInsertComputed(name, () => new Map())
      .getOrInsertComputed(id!, () => ({ keyId: keyId!, objects: [], isFinished: false }));
    upload.objects[Number(number)] = object;
    upload.isFinished ||= mark !== undefined;
  }

  #finishedUploadOf(name: string): Upload | undefined {
    return this.#uploads.get(name)?.values().find(({ isFinished }) => isFinished);
  }

  #nameOf(path: string): string {
    return path.slice(this.location.length + 1);
  }

  #failureTo(action: string): (cause: unknown) => never {
    return (cause) => {
      this.#signal.throwIfAborted();
      throw new Error(`Cannot ${action}: ${errorMessageOf(cause)}`, { cause });
    };
  }

  async #request<Result>(
    sizeBytes: number,
    send: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    this.#signal.throwIfAborted();
    const ended = new AbortController();
    const onStop = () => ended.abort(this.#signal.reason);
    const timer = this.#host.clock.setTimer(
      REQUEST_MS_MAX + PARALLEL_PUTS * sizeBytes / BYTES_PER_MS_MIN,
      () => ended.abort(new Error("The bucket has not responded in time")),
    );
    this.#signal.addEventListener("abort", onStop);
    try {
      return await send(ended.signal);
    } finally {
      timer.cancel();
      this.#signal.removeEventListener("abort", onStop);
    }
  }
}

function keyIdOf(key: string): string {
  return createHmac("sha256", key).update("RaftKV backup key id").digest("hex").slice(0, 8);
}

async function drain(chunks: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const _ of chunks);
}
