// Watches over HTTP: one line of JSON for each message.

import { isWatchMessage, tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import type { Fetch } from "./http.ts";
import {
  type AttemptFailure,
  type AttemptResult,
  failureOfResponse,
  noResponseResult,
} from "./attempt.ts";
import type { HttpChannel } from "./http_channel.ts";
import { onAbort } from "../time/request_scope.ts";
import { classifyNetworkError } from "../wire/network_failure.ts";
import { httpRequestOf } from "../wire/operation.ts";
import { responseSourceOf } from "../wire/response_source.ts";
import type { WatchMessage } from "../wire/watch_message.ts";

/**
 * Thrown when the connection of a watch fails or falls silent, a node refuses the watch, or a
 * response is not recognized.
 */
export class WatchBroken extends Error {
  override readonly name = "WatchBroken";
  readonly failure: AttemptFailure;

  constructor(failure: AttemptFailure) {
    super(failure.message);
    this.failure = failure;
  }
}

/** The fields of a watch request. */
export type WatchFields = Readonly<Record<string, string>>;

/**
 * Opens a watch at an endpoint and yields its messages until the node stops. Throws `WatchBroken`
 * if the connection breaks or the node refuses the watch. Once the signal is aborted, it may end or
 * throw any error, so the caller must check the signal.
 */
export type WatchOpener = (
  endpoint: string,
  fields: WatchFields,
  signal: AbortSignal,
) => AsyncGenerator<WatchMessage, void, undefined>;

/** Yields the messages of a watch over HTTP. */
export async function* httpWatch(
  { channel, fetch, endpoint }: {
    readonly channel: HttpChannel;
    readonly fetch: Fetch;
    readonly endpoint: string;
  },
  fields: WatchFields,
  signal: AbortSignal,
): AsyncGenerator<WatchMessage, void, undefined> {
  const url = endpoint + httpRequestOf({ op: "watch", fields }).target;
  const opening = await channel.send({
    mayFinish: () => false,
    async run(): Promise<AttemptResult> {
      try {
        const body = await fetch(url, { headers: { accept: "application/x-ndjson" }, signal });
        return { kind: "success", body, status: body.status, from: responseSourceOf(body.headers) };
      } catch (error) {
        return noResponseResult(classifyNetworkError(error));
      }
    },
  }, signal);
  if (opening.kind === "failure") throw new WatchBroken(opening.failure);
  const response = opening.body as Response;
  const opened = { type: "opened", from: opening.from, isAnnounced: false } as const;
  try {
    if (!response.ok || response.body === null) {
      const refusal = tryParseJsonKeepingRaw(await response.text());
      // Yield the node's identity first. If it belongs to another store, its refusal must not end
      // the watch.
      if (opening.from.clusterId !== null) yield opened;
      throw new WatchBroken(failureOfResponse(refusal, response.status));
    }
    yield opened;
    for await (const line of linesOf(response.body, signal)) {
      const message = tryParseJsonKeepingRaw(line);
      // An error means that the token is no longer permitted to watch these keys.
      if (!isWatchMessage(message)) {
        throw new WatchBroken(failureOfResponse(message, response.status));
      }
      yield message;
    }
  } catch (error) {
    if (signal.aborted || error instanceof WatchBroken) throw error;
    throw new WatchBroken(classifyNetworkError(error));
  }
}

async function* linesOf(
  body: ReadableStream<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunksOf(body, signal)) {
    // Only the new text is searched, since the line of one revision may have megabytes.
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield* lines.filter((line) => line !== "");
  }
}

/** Yields the chunks of a watch's response until it ends, or the signal is aborted. */
export async function* chunksOf(
  body: ReadableStream<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const reader = body.getReader();
  // The signal does not end the response of every `fetch`, for example that of an embedded node.
  const stop = () => reader.cancel().catch(() => {});
  const unlisten = onAbort(signal, stop);
  try {
    for (let chunk; !signal.aborted && (chunk = (await reader.read()).value);) yield chunk;
  } finally {
    unlisten();
    // Closes the connection if the caller stops reading.
    await stop();
  }
}
