// The WebSocket of a node that exists only as a script for HTTP requests.

import type { SocketLike } from "@raftkv/client";
import { type Message, messagesOf, pathOf } from "./intercepted_socket.ts";

/** Responds to the HTTP requests of Deno KV. */
export type Script = (url: string, init: RequestInit) => Response | Promise<Response>;

type Listener = (event: { readonly data: unknown }) => void;

/** Turns each read or write into a request to the script, and ignores all other messages. */
export class ScriptedSocket implements SocketLike {
  readonly #origin: string;
  readonly #script: Script;
  readonly #events = new EventTarget();

  constructor(url: string, script: Script) {
    const { host } = new URL(url);
    this.#origin = `http://${host}`;
    this.#script = script;
    queueMicrotask(() => this.#emit({ type: "hello", nodeId: host, leaderId: "n1", denoKv: true }));
  }

  send(frame: string): void {
    for (const message of messagesOf(frame)) void this.#respond(message);
  }

  close(): void {
    queueMicrotask(() => this.#events.dispatchEvent(new MessageEvent("close")));
  }

  addEventListener(type: string, listener: Listener): void {
    this.#events.addEventListener(type, (event) => listener(event as MessageEvent));
  }

  async #respond(request: Message): Promise<void> {
    const path = pathOf(request);
    if (path === null) return;
    const body = Uint8Array.fromBase64(String(request.message));
    const response = await this.#script(this.#origin + path, { body });
    const content = response.ok
      ? { result: { message: (await response.bytes()).toBase64() } }
      : await response.json();
    this.#emit({ ...content, id: request.id });
  }

  #emit(message: Message): void {
    this.#events.dispatchEvent(new MessageEvent("message", { data: JSON.stringify(message) }));
  }
}
