// The interface of a client's WebSocket, whichever server has accepted it.

export interface ClientSocketHandlers {
  /** Called when the socket can send. */
  readonly onOpen: () => void;
  /** Called with each text frame, and with null for a binary one. */
  readonly onMessage: (text: string | null) => void;
  /** Called once when the socket has closed. */
  readonly onClose: () => void;
}

/** A client's WebSocket, as the node uses it. */
export interface ClientSocket {
  /** Bytes that wait in the send buffer. */
  readonly bufferedBytes: number;

  /** Sets the callbacks. Call it once, in the same event-loop turn in which the socket was created. */
  listen(handlers: ClientSocketHandlers): void;

  /** Sends a text frame, or nothing if the socket has closed. */
  send(text: string): void;

  /** Closes the socket with a status code (RFC 6455, section 7.4). */
  close(code: number, reason: string): void;

  /** Closes the connection at once. */
  terminate(): void;

  /** Stops reading until {@linkcode ClientSocket.resume}. */
  pause(): void;

  /** Continues reading. */
  resume(): void;
}

/** The sub-protocol, and its version. */
export const SUBPROTOCOL = "raftkv.v1";

/** The path of the WebSocket interface. */
export const WEBSOCKET_PATH = "/v1/ws";
