// Runs a test of the Deno KV client both without and with the WebSocket. Programs use the socket,
// but under `deno test` the client opens one only if it gets the option `webSocket`.

import { assertGreater } from "@std/assert";
import { type DenoKv, KvError, openKv, type OpenKvOptions } from "@raftkv/denokv";
import { type EmbeddedDenoKv, type EmbeddedDenoKvOptions, RaftKV } from "@raftkv/embed";
import type { TlsOptions } from "../../../client/runtime/tls_options.ts";
import {
  type Intercept,
  type InterceptOptions,
  optionsOf,
} from "../../support/client/intercepted_client.ts";
import { productionSockets } from "../../support/harness/protocols/client_sockets.ts";
import { until } from "../../support/harness/until.ts";
import { InterceptedSocket, messagesOf, pathOf } from "./intercepted_socket.ts";

/** The ways in which a test opens its databases. */
export interface Transport {
  /** Starts a node, and opens a database of it. Closing the database stops the node. */
  openStore(options: Partial<EmbeddedDenoKvOptions>): Promise<EmbeddedDenoKv>;
  /** Opens another client of a store, whose requests pass `intercept`. */
  openClient(store: Pick<EmbeddedDenoKv, "node">, options?: InterceptOptions): Promise<DenoKv>;
  /** Opens a client of any node. */
  openKv(options: OpenKvOptions): Promise<DenoKv>;
}

/** The body of a test. */
export type TransportTest = (transport: Transport) => Promise<void>;

type Variant = [name: string, body: () => Promise<void>];

/**
 * Returns the names and bodies of a test's two variants. The test's own file must register them,
 * because Deno reports a failure at the caller of `Deno.test`.
 */
export function variantsOf(name: string, body: TransportTest): [plain: Variant, socket: Variant] {
  return [
    [name, () => body(WITHOUT_SOCKETS)],
    [`${name}, over a WebSocket`, () => withSockets(body)],
  ];
}

/** A store's own handle calls its node directly, and all other clients use HTTP. */
export const WITHOUT_SOCKETS: Transport = {
  openStore: (options) => RaftKV.openKv({ directory: ":memory:", ...options }),
  openClient: (store, options) => openKv(optionsOf(store, options)),
  openKv,
};

/** Runs a test with sockets, and fails if they have carried none of its calls. */
export async function withSockets(body: TransportTest): Promise<void> {
  const transport = new SocketTransport();
  await body(transport);
  assertGreater(transport.calls, 0, "No read or write of the test has used a WebSocket");
}

/** Every client uses the socket of production. As there, large messages use HTTP. */
class SocketTransport implements Transport {
  /** The number of the test's requests that were sent on a socket. */
  calls = 0;

  async openStore(options: Partial<EmbeddedDenoKvOptions>): Promise<EmbeddedDenoKv> {
    const own = await RaftKV.openKv({ directory: ":memory:", listen: "127.0.0.1:0", ...options });
    const { node } = own;
    const { database = "default", timeoutMs = 60_000 } = options;
    const onClose = async () => await own.close();
    const kv = await this.openKv({ endpoints: [node.url], database, timeoutMs, onClose });
    return Object.assign(kv, { node });
  }

  async openClient(
    store: Pick<EmbeddedDenoKv, "node">,
    { intercept: own, ...options }: InterceptOptions = {},
  ): Promise<DenoKv> {
    if (own === undefined) return await this.openKv(optionsOf(store, options));
    // The test must not see the reads that open the socket.
    let isOpen = false;
    const intercept: Intercept = (url, send) => isOpen ? own(url, send) : send();
    const kv = await this.openKv(optionsOf(store, { ...options, intercept }), intercept);
    isOpen = true;
    return kv;
  }

  /**
   * Resolves once the socket is open. A client takes HTTP if its dial is slow, which a busy machine
   * or a test's virtual clock would otherwise cause.
   */
  async openKv(options: OpenKvOptions, intercept?: Intercept): Promise<DenoKv> {
    const open = productionSockets(options.tls as TlsOptions | undefined);
    let sent = 0;
    let onCall = () => sent++;
    const kv = await openKv({
      ...options,
      webSocket(url, protocol) {
        const own = open(url, protocol);
        const socket = intercept === undefined ? own : new InterceptedSocket(own, intercept);
        const send = socket.send.bind(socket);
        socket.send = (frame) => {
          for (const message of messagesOf(frame)) if (pathOf(message) !== null) onCall();
          send(frame);
        };
        return socket;
      },
    });
    await until("a read on the socket", async () => {
      await kv.get(["any"]).catch((error) => {
        if (!(error instanceof KvError && error.code === "unauthenticated")) throw error;
      });
      return sent > 0;
    });
    onCall = () => this.calls++;
    return kv;
  }
}
