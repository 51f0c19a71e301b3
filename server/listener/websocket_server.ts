// Accepts WebSockets. The `ws` package limits their frames, and pings find dead clients.

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { LIMITS } from "@raftkv/core";
import { FRAME_BYTES_MAX, peerSocketOfWs } from "@raftkv/transport";
// This must follow the transport, which loads `ws` without its addon (`transport/ws_package.ts`).
// @ts-types="./ws.d.ts"
import { WebSocket, WebSocketServer as Server } from "ws";
import type { HttpRequest } from "./message.ts";
import { type ClientSocket, SUBPROTOCOL } from "./client_socket.ts";
import type { UpgradedConnectionDuplex } from "./connection_socket.ts";
import type { ListenerOptions } from "./options.ts";
import { repeat } from "../host/clock.ts";
import type { Clock, Timer } from "../host/host.ts";

/**
 * Completes WebSocket upgrades, and hands each socket to the node's handler for peers or for clients.
 */
export class WebSocketServer {
  readonly #options: ListenerOptions;
  readonly #peers: Server;
  readonly #clients: Server;
  /** The clients' sockets, and whether each has sent a message or a pong since the last ping. */
  readonly #alive = new Map<WebSocket, boolean>();
  #timer: Pick<Timer, "cancel"> | null = null;

  constructor(options: ListenerOptions) {
    this.#options = options;
    const socketClass = webSocketClassWithCloseTimeout(options.host.clock);
    this.#peers = createWsServer(socketClass, FRAME_BYTES_MAX);
    this.#clients = createWsServer(socketClass, LIMITS.requestBytesMax);
  }

  /** Completes the upgrade of a peer's request, which has passed `upgradeFailure`. */
  acceptPeer(request: HttpRequest, socket: Duplex): void {
    this.#peers.handleUpgrade(upgradeRequestForWs(request), socket, NO_BYTES, (webSocket) => {
      const peer = peerSocketOfWs(webSocket, (onRead) => socket.on("data", onRead));
      this.#options.onPeerSocket(peer, request);
    });
  }

  /** Completes the upgrade of a client's request, which has passed `upgradeFailure`. */
  acceptClient(request: HttpRequest, socket: UpgradedConnectionDuplex): void {
    const protocol = request.headers.has("sec-websocket-protocol") ? SUBPROTOCOL : undefined;
    this.#clients.handleUpgrade(
      upgradeRequestForWs(request, protocol),
      socket,
      NO_BYTES,
      (webSocket) => {
        const onControlFrame = ({ length }: Uint8Array) =>
          socket.onControlFrame(CONTROL_FRAME_HEADER_BYTES + length);
        webSocket.on("message", () => socket.onMessage());
        webSocket.on("ping", onControlFrame);
        webSocket.on("pong", onControlFrame);
        this.#monitorWithPings(webSocket);
        this.#options.onClientSocket(clientSocketOf(webSocket), request);
      },
    );
  }

  /** Stops pinging the clients. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /**
   * Monitors a client with pings, and disconnects it if it stops responding, as after a crash of
   * its machine.
   */
  #monitorWithPings(webSocket: WebSocket): void {
    this.#alive.set(webSocket, true);
    const isAlive = () => {
      if (this.#alive.has(webSocket)) this.#alive.set(webSocket, true);
    };
    webSocket.on("message", isAlive);
    webSocket.on("pong", isAlive);
    // A socket that the node closes at once has no other handler, and an error would end the process.
    webSocket.addEventListener("error", () => {});
    webSocket.on("close", () => this.#alive.delete(webSocket));
    const { host, limits } = this.#options;
    this.#timer ??= repeat(host.clock, limits.idleMsMax / 2, () => this.#pingAll());
  }

  #pingAll(): void {
    for (const [webSocket, isAlive] of this.#alive) {
      if (!isAlive) {
        webSocket.terminate();
        continue;
      }
      this.#alive.set(webSocket, false);
      webSocket.ping();
    }
  }
}

/**
 * Builds the minimal request that `ws` needs for an upgrade. For headers that are lists, it gets
 * only the item that the node has accepted, so it need not parse them again.
 */
function upgradeRequestForWs({ path, headers }: HttpRequest, protocol?: string): IncomingMessage {
  return {
    method: "GET",
    url: path,
    headers: {
      "upgrade": "websocket",
      "sec-websocket-key": headers.get("sec-websocket-key"),
      "sec-websocket-version": "13",
      "sec-websocket-protocol": protocol,
    },
  } as unknown as IncomingMessage;
}

/** Adapts an open WebSocket of the `ws` package to the `ClientSocket` interface. */
function clientSocketOf(webSocket: WebSocket): ClientSocket {
  return {
    get bufferedBytes() {
      return webSocket.bufferedAmount;
    },
    listen: ({ onOpen, onMessage, onClose }) => {
      let isEnded = false;
      const end = () => {
        if (isEnded) return;
        isEnded = true;
        onClose();
      };
      webSocket.addEventListener("message", ({ data }) => {
        if (!isEnded) onMessage(typeof data === "string" ? data : null);
      });
      // After an error the socket receives nothing more but may close much later.
      webSocket.addEventListener("error", end);
      webSocket.addEventListener("close", end);
      onOpen();
    },
    send: (text) => webSocket.send(text),
    close: (code, reason) => webSocket.close(code, reason),
    terminate: () => webSocket.terminate(),
    pause: () => webSocket.pause(),
    resume: () => webSocket.resume(),
  };
}

/**
 * Returns a subclass of `WebSocket` that is terminated if closing takes longer than `CLOSE_TIMEOUT_MS`.
 * The `ws` package has its own timer for that, but it does not use the host's clock.
 */
function webSocketClassWithCloseTimeout(clock: Clock): typeof WebSocket {
  return class extends WebSocket {
    override close(code?: number, reason?: string): void {
      if (this.readyState === WebSocket.OPEN) {
        const timer = clock.setTimer(CLOSE_TIMEOUT_MS, () => this.terminate());
        this.on("close", () => timer.cancel());
      }
      super.close(code, reason);
    }
  };
}

function createWsServer(socketClass: typeof WebSocket, maxPayload: number): Server {
  return new Server({
    noServer: true,
    maxPayload,
    perMessageDeflate: false,
    clientTracking: false,
    WebSocket: socketClass,
  });
}

/** The time limit for the other side to close a WebSocket, in milliseconds. */
const CLOSE_TIMEOUT_MS = 1_000;

/** The head of a client's ping or pong, with its mask (RFC 6455, section 5.2). */
const CONTROL_FRAME_HEADER_BYTES = 6;

const NO_BYTES = new Uint8Array();
