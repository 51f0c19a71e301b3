// Passes the requests of Deno KV on a WebSocket through the same `Intercept` as those over HTTP, so
// that one test can delay, refuse or lose them on both transports.

import type { Intercept } from "../../support/client/intercepted_client.ts";
import type { KeptSocket } from "../../support/harness/protocols/client_sockets.ts";

/** A request or a response, as in docs/websocket.md. */
export interface Message {
  readonly id?: number;
  readonly op?: string;
  readonly [field: string]: unknown;
}

type Listener = (event: { readonly data: unknown }) => void;

const ROUTES: Readonly<Record<string, string>> = {
  snapshotRead: "snapshot_read",
  atomicWrite: "atomic_write",
  watchKeys: "watch",
};

/** Returns the messages in a frame. */
export function messagesOf(frame: string): Message[] {
  return [JSON.parse(frame)].flat();
}

/** Returns the HTTP path of a request of Deno KV, or null for any other message. */
export function pathOf({ op = "", database }: Message): string | null {
  return op in ROUTES ? `/deno/${database}/${ROUTES[op]}` : null;
}

/**
 * A socket whose requests pass `intercept`. The body of each `Response` is the node's
 * message, so a failure looks as it does over HTTP. If `intercept` rejects, the connection breaks.
 */
export class InterceptedSocket implements KeptSocket {
  readonly #socket: KeptSocket;
  readonly #intercept: Intercept;
  readonly #listeners: Listener[] = [];
  readonly #pending = new Map<number | undefined, PromiseWithResolvers<Response>>();

  constructor(socket: KeptSocket, intercept: Intercept) {
    this.#socket = socket;
    this.#intercept = intercept;
    socket.addEventListener("message", ({ data }) => this.#onFrame(data));
    socket.addEventListener("close", () => {
      for (const { reject } of this.#pending.values()) reject(new TypeError("Connection closed"));
    });
  }

  send(frame: string): void {
    for (const message of messagesOf(frame)) {
      const path = pathOf(message);
      if (path === null) this.#socket.send(JSON.stringify(message));
      else this.#exchange(path, message).catch(() => this.close());
    }
  }

  close(code?: number): void {
    this.#socket.close(code);
  }

  setReferenced(isReferenced: boolean): void {
    this.#socket.setReferenced(isReferenced);
  }

  addEventListener(type: "open" | "close" | "error" | "message", listener: Listener): void {
    if (type === "message") this.#listeners.push(listener);
    else this.#socket.addEventListener(type, () => listener({ data: undefined }));
  }

  async #exchange(path: string, request: Message): Promise<void> {
    const response = await this.#intercept(path, () => {
      const pending = Promise.withResolvers<Response>();
      this.#pending.set(request.id, pending);
      this.#socket.send(JSON.stringify(request));
      return pending.promise;
    });
    this.#deliver(JSON.stringify({ ...await response.json(), id: request.id }));
  }

  #onFrame(data: unknown): void {
    // An event without a text reports a part of a large frame.
    if (typeof data !== "string") return this.#deliver(data);
    for (const message of messagesOf(data)) {
      this.#pending.get(message.id)?.resolve(Response.json(message));
      if (!this.#pending.delete(message.id)) this.#deliver(JSON.stringify(message));
    }
  }

  #deliver(data: unknown): void {
    for (const listener of this.#listeners) listener({ data });
  }
}
