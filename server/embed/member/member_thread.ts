// The member's thread as the app's thread sees it.

import type { NodeEvent } from "@raftkv/server";
import {
  type MemberStartedMessage,
  type MessageFromWorker,
  type MessageToWorker,
  type PackedError,
  unpackError,
} from "./messages.ts";
import { type MemberOptions, optionsForThread } from "./options.ts";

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
  readonly #options: MemberOptions;
  readonly #optionsForThread: ReturnType<typeof optionsForThread>;
  /** Null after the node has ended. */
  #worker: Worker | null;
  /** The pending calls of `isReady`, by their ids. */
  readonly #checks = new Map<number, (isReady: boolean) => void>();
  #nextCheckId = 0;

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

  /** Returns whether the node's `/readyz` responds with 200. */
  isReady(): Promise<boolean> {
    if (this.#worker === null) return Promise.resolve(false);
    const id = this.#nextCheckId++;
    this.#send({ kind: "check_ready", id });
    return new Promise((resolve) => this.#checks.set(id, resolve));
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
    switch (report.kind) {
      case "loaded":
        return this.#start(report.variables);
      case "started":
        return this.#started.resolve(report);
      case "event":
        return this.#options.onEvent?.(unpackEvent(report.event));
      case "log":
        return printWithoutThrowing(report.line);
      case "ready":
        this.#checks.get(report.id)?.(report.isReady);
        return void this.#checks.delete(report.id);
      case "closed":
        return this.#end(null);
      case "failed":
        return this.#end(unpackError(report.error));
    }
  }

  #start(names: readonly string[]): void {
    const { env, clientTls, onEvent } = this.#options;
    try {
      this.#send({
        kind: "start",
        options: this.#optionsForThread,
        variables: env ? Object.fromEntries(names.map((name) => [name, env.get(name)])) : null,
        hasClientCertificate: clientTls?.cert !== undefined,
        takesEvents: onEvent !== undefined,
      });
    } catch (error) {
      // The app lacks the permission to read a variable.
      this.#end(error as Error);
    }
  }

  /** Handles an error that the thread could not report itself: it was uncaught, or a module did not load. */
  #onCrash(reason: string): void {
    const error = new Error(`The member's thread has failed: ${reason}`);
    this.#end(error);
    const { onEvent } = this.#options;
    // A failed start rejects the app's call, and needs no second report.
    this.started.then(
      () => onEvent ? onEvent({ kind: "failed", error }) : printWithoutThrowing(error.message),
      () => {},
    );
  }

  #end(error: Error | null): void {
    this.#worker?.terminate();
    this.#worker = null;
    for (const resolve of this.#checks.values()) resolve(false);
    this.#checks.clear();
    if (error === null) this.#finished.resolve();
    else this.#finished.reject(error);
  }
}

function unpackEvent(event: NodeEvent): NodeEvent {
  return "error" in event ? { ...event, error: unpackError(event.error as PackedError) } : event;
}

function printWithoutThrowing(line: string): void {
  try {
    console.log(line);
  } catch {
    // The member continues if the reader of the output has exited.
  }
}
