// The links between real nodes in this process, whose messages a test can hold back and release.

import { type Host, systemHost } from "@raftkv/server";
import type { PeerSocket } from "@raftkv/transport";

/** The links of the nodes that run on its hosts. Clients reach these nodes as ever. */
export class HeldLinks {
  readonly #idAt: (port: number) => string | undefined;
  readonly #held: (() => void)[] = [];
  #isHeld: (from: string, to: string) => boolean = () => false;

  /** @param idAt Returns the id of the node at a port, if there is one. */
  constructor(idAt: (port: number) => string | undefined) {
    this.#idAt = idAt;
  }

  /** Returns the host for a node. */
  hostOf(id: string): Host {
    const dialPeer: Host["network"]["dialPeer"] = (url, ...rest) => {
      const socket = systemHost.network.dialPeer(url, ...rest);
      const peer = this.#idAt(Number(new URL(url).port));
      return peer === undefined ? socket : this.#holding(socket, { id, peer });
    };
    return { ...systemHost, network: { ...systemHost.network, dialPeer } };
  }

  /** Holds back the messages of some directions, as a network does that no node sees fail. */
  hold(isHeld: (from: string, to: string) => boolean): void {
    this.#isHeld = isHeld;
  }

  /** Delivers all that was held back, and holds nothing more. */
  release(): void {
    this.#isHeld = () => false;
    for (const deliver of this.#held.splice(0)) deliver();
  }

  /** Wraps the end of a link that `id` has dialled. Both directions pass it. */
  #holding(socket: PeerSocket, { id, peer }: { id: string; peer: string }): PeerSocket {
    const carry = (isHeld: boolean, deliver: () => void) =>
      isHeld ? void this.#held.push(deliver) : deliver();
    return {
      get bufferedBytes() {
        return socket.bufferedBytes;
      },
      listen: (handlers) =>
        socket.listen({
          ...handlers,
          onMessage: (bytes) => carry(this.#isHeld(peer, id), () => handlers.onMessage(bytes)),
        }),
      send: (bytes) => carry(this.#isHeld(id, peer), () => socket.send(bytes)),
      close: () => socket.close(),
      terminate: () => socket.terminate(),
    };
  }
}
