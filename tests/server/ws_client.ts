// A WebSocket client that gives the messages one by one, and a node's connections behind a listener.

import { assert, assertEquals } from "@std/assert";
import { listenerHandler } from "../../server/http/adapter.ts";
import { createApp } from "../../server/http/app.ts";
import { listen } from "../../server/listener/listener.ts";
import {
  type Listener,
  LISTENER_LIMITS,
  type ListenerOptions,
} from "../../server/listener/options.ts";
import type { WebSocketLimits } from "../../server/websocket/limits.ts";
import { WebSocketConnections } from "../../server/websocket/websocket_connections.ts";
import { FakeService } from "./fake_service.ts";
import { systemHost } from "../../server/host/system_host.ts";

// deno-lint-ignore no-explicit-any -- tests read whatever field they expect
export type Message = any;

export interface Client extends AsyncDisposable {
  readonly socket: WebSocket;
  /** The number of frames received. */
  readonly frames: { count: number };
  /** Resolves to the code and reason of the end. */
  readonly closed: Promise<CloseEvent>;
  readonly send: (message: unknown) => void;
  /** The next message; null after the last. */
  readonly next: () => Promise<Message>;
  /**
   * Sends a request and returns the next message, which must be its response. It skips `leader`
   * messages, which a node sends at any time when its leader or member list changes.
   */
  readonly ask: (message: Record<string, unknown>) => Promise<Message>;
}

/** Opens a socket and reads the hello. */
export async function connect(
  url: string,
  protocols: string | string[] = "raftkv.v1",
): Promise<Client> {
  const client = open(url, protocols);
  assertEquals((await client.next())?.type, "hello");
  return client;
}

export function open(url: string, protocols: string | string[] = "raftkv.v1"): Client {
  const socket = new WebSocket(url.replace("http", "ws") + "/v1/ws", protocols);
  const messages: Message[] = [];
  const waiting: ((message: Message) => void)[] = [];
  const frames = { count: 0 };
  let isClosed = false;
  const closed = new Promise<CloseEvent>((resolve) => {
    socket.onclose = (event) => {
      isClosed = true;
      for (const resolve of waiting.splice(0)) resolve(null);
      resolve(event);
    };
  });
  socket.onmessage = ({ data }) => {
    frames.count++;
    const parsed = JSON.parse(data);
    for (const message of Array.isArray(parsed) ? parsed : [parsed]) {
      const resolve = waiting.shift();
      if (resolve === undefined) messages.push(message);
      else resolve(message);
    }
  };
  const send = (message: unknown) =>
    socket.send(typeof message === "string" ? message : JSON.stringify(message));
  const next = (): Promise<Message> =>
    messages.length > 0 || isClosed
      ? Promise.resolve(messages.shift() ?? null)
      : new Promise((resolve) => waiting.push(resolve));
  let id = 0;
  return {
    socket,
    frames,
    closed,
    send,
    next,
    ask: async (message) => {
      const request = { id: ++id, ...message };
      send(request);
      let answer = await next();
      while (answer?.type === "leader") answer = await next();
      assertEquals(answer?.id, request.id, JSON.stringify(answer));
      return answer;
    },
    [Symbol.asyncDispose]: async () => {
      socket.close();
      await closed;
    },
  };
}

export interface NodeUnderTest {
  readonly service: FakeService;
  readonly connections: WebSocketConnections;
  readonly listener: Listener;
  readonly url: string;
  readonly internalErrors: unknown[];
}

export async function withNode(
  run: (subject: NodeUnderTest) => Promise<void>,
  changes: {
    readonly limits?: WebSocketLimits;
    readonly listener?: Partial<ListenerOptions>;
    readonly internalErrors?: number;
  } = {},
): Promise<void> {
  const service = new FakeService();
  const internalErrors: unknown[] = [];
  const onInternalError = (thrown: unknown) => internalErrors.push(thrown);
  const app = listenerHandler(createApp(service, { onInternalError }));
  const { limits } = changes;
  const connections = new WebSocketConnections(service, {
    onInternalError,
    ...(limits && { limits }),
  });
  service.onTurn = () => connections.review();
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    handle: app,
    onPeerSocket: (socket) => socket.terminate(),
    onClientSocket: (socket) => connections.accept(socket),
    limits: LISTENER_LIMITS,
    ...changes.listener,
  });
  const url = `http://${listener.host}:${listener.port}`;
  try {
    await run({ service, connections, listener, url, internalErrors });
  } finally {
    connections.close();
    await listener.close();
  }
  assertEquals(internalErrors.length, changes.internalErrors ?? 0);
  assertEquals([connections.size, connections.watchCount], [0, 0]);
}

/** The answer's result. */
export function resultOf(answer: Message): Message {
  assert(answer?.error === undefined, JSON.stringify(answer));
  return answer.result;
}
