// The transport of a node over WebSockets.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { FRAME_BYTES_MAX } from "./frame.ts";
import { systemLookups } from "./lookup.ts";
import { type Mesh, type MeshOptions as SocketMeshOptions, openMeshOver } from "./mesh.ts";
import { type DialPeer, type PeerSocket, peerSocketOfWs } from "./peer_socket.ts";
import { connectTcp, hasTls } from "./tcp.ts";
import { connectTls, type ConnectTlsOptions } from "./tls/connect.ts";
import { type ClientOptions, WebSocket } from "./ws_package.ts";

/** The options of a mesh over WebSockets. */
interface MeshOptions extends Omit<SocketMeshOptions, "dial"> {
  /** Opens sockets; with the `ws` package if not given. */
  readonly dial?: DialPeer;
}

/**
 * Opens a mesh. `setPeers` starts its connections.
 *
 * @throws {RangeError} if an id is empty, longer than 64 bytes or ill-formed, the incarnation is
 *   not 32 hex digits, or the secret is empty
 */
export function openMesh(options: MeshOptions): Mesh {
  return openMeshOver({ dial: dialWs, ...options });
}

/** The certificates of a `wss:` connection, in PEM. */
export interface DialCertificates {
  /** The authorities to trust, in place of the runtime's. */
  readonly ca?: string;
  /** The node's own certificate. */
  readonly cert?: string;
  /** The private key of `cert`. */
  readonly key?: string;
}

/**
 * Opens a WebSocket of the `ws` package, which sets TCP_NODELAY. The runtime's own `WebSocket` does
 * not: with Nagle's algorithm a leader's second frame waits up to 40 ms for a delayed
 * acknowledgement. Over TLS, it sends nothing to a server whose certificate is refused.
 *
 * @throws {SyntaxError} if `url` is not a WebSocket URL
 */
export function dialWs(url: string, tls: DialCertificates = {}): PeerSocket {
  return dialWsWithHeadersAndCallbacks(url, tls, {});
}

/** Extra headers and callbacks for a socket that a node dials. */
export interface DialHeadersAndCallbacks extends Pick<ConnectTlsOptions, "onServer"> {
  /** Further headers of the request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Called once the socket has closed, whoever listens to it. */
  readonly onEnd?: () => void;
}

/** Opens a WebSocket like {@linkcode dialWs}, with extra headers and callbacks. */
export function dialWsWithHeadersAndCallbacks(
  url: string,
  tls: DialCertificates,
  { headers = {}, onServer, onEnd }: DialHeadersAndCallbacks,
): PeerSocket {
  const ended = new AbortController();
  const createConnection: ClientOptions["createConnection"] = (_options, onDone) => {
    const { signal } = ended;
    const connecting = hasTls(url)
      ? connectTls(url, { ...tls, protocol: "http/1.1", signal, onServer })
      : connectTcp(hostAndPortOf(new URL(url)), signal);
    connecting.then((socket) => onDone(null, socket), (error) => signal.aborted || onDone(error));
  };
  const webSocket = new WebSocket(url, {
    ...url.startsWith("ws+unix:") ? {} : { createConnection },
    headers,
    perMessageDeflate: false,
    maxPayload: FRAME_BYTES_MAX,
    followRedirects: false,
    // Use a mask of zeros, which both sides skip. Masks exist to keep the scripts of web pages from
    // posing as HTTP to a cache on the way (RFC 6455, section 10.3), and they cost a pass over
    // every byte.
    generateMask: (mask) => mask.fill(0),
  });
  webSocket.addEventListener("close", () => {
    ended.abort();
    onEnd?.();
  });
  const peer = peerSocketOfWs(webSocket, (onRead) => {
    // Add the listener only after "open". If it came before that of `ws`, it would take the first
    // bytes away from it.
    webSocket.on("upgrade", ({ socket }) => webSocket.on("open", () => socket.on("data", onRead)));
  });
  return Object.assign(peer, { isLookingUp: () => systemLookups.isAwaitedBy(ended.signal) });
}
