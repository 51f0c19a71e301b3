// Produces each chunk of a long response only after its client has read the previous one, in a
// slice of the scheduler. So a slow client holds only one chunk, and a fast client does not delay
// others.

import { Buffer } from "node:buffer";
import { ApiError } from "@raftkv/core/api";
import type { StateView } from "@raftkv/core/replica";
import type { Host } from "../host/host.ts";
import type { ByteBudget } from "./byte_budget.ts";
import {
  RESPONSE_MEMORY_WINDOW_BYTES,
  type ResponseMemoryGrant,
  type ResponseMemoryRequest,
} from "./response_windows.ts";

/**
 * An iterator over the chunks of a response. It yields a number instead for a step of work that has
 * produced no chunk, so that the consumer can pause there.
 */
export type ChunkSource<Chunk = Uint8Array> =
  | Iterator<Chunk | number>
  | AsyncIterator<Chunk | number>;

/**
 * The node that sends a streamed response, and the check that its client is still allowed to read
 * it.
 */
interface StreamedResponseOptions {
  readonly service: { readonly host: Host; readonly budget: ByteBudget };
  /**
   * Returns an error if the client has lost its permission, which aborts the response; otherwise
   * null.
   */
  readonly check: () => ApiError | null;
  /** The view from which the chunks are read. The response disposes of it at its end. */
  readonly view?: StateView | undefined;
}

/**
 * Streams the chunks of a long response at its client's pace, within a window of the response
 * memory.
 */
export class StreamedResponse<Chunk extends object> implements AsyncIterableIterator<Chunk> {
  /**
   * The source of the chunks. It is set to null at the end, so that a connection that stays open
   * does not keep a view of the store alive.
   */
  #chunks: ChunkSource<Chunk> | null;
  #options: StreamedResponseOptions;
  #failure: Error | null = null;
  #window: ResponseMemoryGrant | undefined;

  constructor(chunks: ChunkSource<Chunk>, options: StreamedResponseOptions) {
    this.#chunks = chunks;
    this.#options = options;
    if (options.view !== undefined) options.view.onFailed = () => void this.return();
  }

  /**
   * Waits for a window of response memory, of {@linkcode RESPONSE_MEMORY_WINDOW_BYTES} by default.
   *
   * @throws {ApiError} `timeout`, or the failure of the check or the view
   */
  async open(request: Partial<Omit<ResponseMemoryRequest, "onEvicted">>): Promise<this> {
    this.#window = await this.#options.service.budget.responses.acquire({
      sizeBytes: RESPONSE_MEMORY_WINDOW_BYTES,
      ...request,
      onEvicted: () => void this.return(),
    }).catch((thrown) => this.throw(thrown));
    this.#window.onBlocked();
    const denial = this.#failure ?? this.#options.check();
    return denial === null ? this : await this.throw(denial);
  }

  /** @throws {ApiError} `overloaded` if the response was evicted, or the failure of the check or the view */
  async next(): Promise<IteratorResult<Chunk>> {
    const { service: { host: { scheduler } }, check } = this.#options;
    this.#window?.onTaken();
    try {
      for (;;) {
        const loading = this.#options.view?.loading;
        if (loading) await loading;
        if (scheduler.isSpent) await scheduler.pause();
        if (this.#chunks === null) {
          throw this.#failure ?? new ApiError("overloaded", "The client read too slowly.");
        }
        const { done, value } = await this.#chunks.next();
        if (done) return await this.return();
        if (typeof value === "number") continue;
        const denial = check();
        if (denial !== null) throw denial;
        this.#window?.onBlocked();
        return { value };
      }
    } catch (thrown) {
      return await this.throw(thrown);
    }
  }

  /** Ends the response. Further calls do nothing. */
  async return(): Promise<IteratorResult<Chunk>> {
    const chunks = this.#chunks;
    this.#chunks = null;
    const { view, ...options } = this.#options;
    this.#options = options;
    this.#failure ??= view?.failure ?? null;
    view?.[Symbol.dispose]();
    this.#window?.release();
    await chunks?.return?.();
    return { done: true, value: undefined };
  }

  /** Ends the response, and throws the reason. */
  async throw(reason: unknown): Promise<never> {
    await this.return();
    throw reason;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}

/**
 * Joins strings into encoded chunks of about 64 KiB. An empty string ends the current chunk early.
 * If that chunk is still empty, it yields 0 instead, to mark a step of work.
 */
export function* joinIntoUtf8Chunks(
  ...texts: readonly Iterable<string>[]
): Generator<Uint8Array | number> {
  let chunk = "";
  for (const parts of texts) {
    for (const part of parts) {
      chunk += part;
      if (part !== "" && chunk.length < RESPONSE_MEMORY_WINDOW_BYTES / 2) continue;
      const bytes = Buffer.from(chunk);
      chunk = "";
      yield bytes.length > 0 ? bytes : 0;
    }
  }
  if (chunk !== "") yield Buffer.from(chunk);
}
