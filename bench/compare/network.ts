/**
 * The ports, the directories and the links of one cluster.
 *
 * @module
 */

import { Ports } from "../../tools/harness/ports.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { startRelay } from "./relay.ts";
import { type Setup, urlOf } from "./setup.ts";

/** The addresses of a node. */
export interface Place {
  readonly name: string;
  /** The URL for clients. */
  readonly url: string;
  /** The URL at which it listens for peers. */
  readonly listenUrl: string;
  /** The URL at which peers reach that: a relay's, if messages are delayed. */
  readonly peerUrl: string;
}

/** The places of three nodes, and of one that may join them. */
export class Network implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #directory = this.#owned.use(new TemporaryDirectory());
  readonly places: Place[] = [];

  /** Reserves the ports, and starts the relay if the setup needs one. */
  static async open(
    setup: Setup,
    { hasPeerPorts }: { readonly hasPeerPorts: boolean },
  ): Promise<Network> {
    const network = new Network();
    const owned = network.#owned;
    const ports = [new Ports(), new Ports()].flatMap((block) => owned.use(block).numbers);
    const routes = ["n1", "n2", "n3", "n4"].map((name) => {
      const port = ports.pop()!;
      const to = hasPeerPorts ? ports.pop()! : port;
      const from = setup.delayMs > 0 ? ports.pop()! : to;
      const urls = { url: urlOf(setup, port), listenUrl: urlOf(setup, to) };
      network.places.push({ name, ...urls, peerUrl: urlOf(setup, from) });
      return { from, to };
    });
    if (setup.delayMs > 0) owned.use(await startRelay(routes, setup.delayMs));
    return network;
  }

  /** Returns the path of a file or directory that ends with the network. */
  path(name: string): string {
    return `${this.#directory.path}/${name}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }
}
