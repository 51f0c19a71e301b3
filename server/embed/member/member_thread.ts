// The member's thread as the app's thread sees it.

import { errorMessageOf } from "@raftkv/core";
import { AppEnd } from "../channel/app_end.ts";
import { batching } from "../channel/batching.ts";
import type { EmbeddedNodeEvent } from "../options.ts";
import type { MemberStartedMessage, MessageFromWorker, MessageToWorker } from "./messages.ts";
import { type MemberOptions, optionsForThread } from "./options.ts";
import { type PackedError, unpackError } from "./packed_errors.ts";

/**
 * Never called. It makes `deno cache` and `deno compile` include the worker's module, because they
 * follow an `import()` but not the URL of a Worker.
 */
const _workerImportForBundling = (): Promise<unknown> => import("./worker.ts");

/** Starts a Worker with a node, and terminates it when the node has ended. */
export class MemberThread {
  readonly #started = Promise.withResolvers<MemberStartedMessage>();
  readonly #finished = Promise.withResolvers<void>();
  /** Resolves when the node serves. Rejects if it cannot start. */
  readonly started: Promise<MemberStartedMessage> = this.#started.promise;
  /** Resolves when the node has been closed. Rejects if it could not start, or has ended by itself. */
  readonly finished: Promise<void> = this.#finished.promise;
  /** Carries the calls of the app. */
  readonly channel: AppEnd = new AppEnd(batching((messages) => this.#send(messages)));
  readonly #options: MemberOptions;
  readonly #optionsForThread: ReturnType<typeof optionsForThread>;
  /** Null after the node has ended. */
  #worker: Worker | null;
  #hasStarted = false;
  /** What the app's `onEvent` has thrown, for which the member stops. */
  #thrown: { readonly error: unknown } | null = null;

  /** @throws {TypeError} if the options cannot be sent to a Worker */
  constructor(options: MemberOptions) {
    this.#optionsForThread = optionsForThread(options);
    this.#options = options;
    // The log or the event `failed` reports a failure, so the app need not wait for `finished`.
    this.finished.catch(this.#started.reject);
    const worker = new Worker(new URL("./worker.ts", import.meta.url), {
      type: "module",
      name: "raftkv",
    });
    worker.onmessage = ({ data }: MessageEvent<MessageFromWorker>) => this.#onReport(data);
    worker.onerror = (event) => {
      // Otherwise the error would end the whole process.
      event.preventDefault();
      this.#onCrash(event.message);
    };
    this.#worker = worker;
  }

  /** Closes a node that has started, and waits until it has ended in any way. */
  async close(): Promise<void> {
    this.#send({ kind: "close" });
    await this.finished.catch(() => {});
  }

  #send(request: MessageToWorker): void {
    this.#worker?.postMessage(request);
  }

  #onReport(report: MessageFromWorker): void {
    if (!("kind" in report)) return this.channel.receive(report);
    switch (report.kind) {
      case "loaded":
        return this.#start(report.variables);
      case "started":
        this.#hasStarted = this.#thrown === null;
        return this.#hasStarted ? this.#started.resolve(report) : undefined;
      case "event":
        return this.#onEvent(unpackEvent(report.event));
      case "log":
        return printWithoutThrowing(report.line);
      case "closed":
        return this.#end(null);
      case "failed":
        return this.#end(unpackError(report.error));
    }
  }

  #start(names: readonly string[]): void {
    const { env, onEvent } = this.#options;
    try {
      this.#send({
        kind: "start",
        options: this.#optionsForThread,
        variables: env ? Object.fromEntries(names.map((name) => [name, env.get(name)])) : null,
        takesEvents: onEvent !== undefined,
      });
    } catch (error) {
      // The app lacks the permission to read a variable.
      this.#end(error);
    }
  }

  /** Calls `onEvent`. If that throws, the member fails with the error, as an embedded node does. */
  #onEvent(event: EmbeddedNodeEvent): void {
    if (this.#thrown !== null) return;
    try {
      this.#options.onEvent?.(event);
    } catch (error) {
      if (event.kind === "failed") return;
      if (event.kind !== "stopped") this.#reportFailure(error);
      this.#thrown = { error };
      this.channel.end(error);
      this.#send({ kind: "close" });
    }
  }

  /** Handles an error that the thread could not report itself: it was uncaught, or a module did not load. */
  #onCrash(reason: string): void {
    const error = new Error(`The member's thread has failed: ${reason}`);
    this.#reportFailure(error);
    this.#end(error);
  }

  #reportFailure(error: unknown): void {
    // A failed start rejects the app's call, and needs no second report.
    if (!this.#hasStarted) return;
    const message = `failed: ${errorMessageOf(error)}`;
    if (this.#options.onEvent === undefined) printWithoutThrowing(message);
    else this.#onEvent({ kind: "failed", error, level: "error", message });
  }

  /** `cause` is null if the node was closed. */
  #end(cause: unknown): void {
    const { error } = this.#thrown ?? { error: cause };
    this.#worker?.terminate();
    this.#worker = null;
    this.channel.end(error);
    if (error === null) this.#finished.resolve();
    else this.#finished.reject(error);
  }
}

function unpackEvent(event: EmbeddedNodeEvent): EmbeddedNodeEvent {
  return "error" in event ? { ...event, error: unpackError(event.error as PackedError) } : event;
}

function printWithoutThrowing(line: string): void {
  try {
    console.log(line);
  } catch {
    // The member continues if the reader of the output has exited.
  }
}
