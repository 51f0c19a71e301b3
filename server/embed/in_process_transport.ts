// Carries the requests of a program to its own node, without a connection.

import type { Fetch } from "@raftkv/client";
import { type DirectChannel, directChannel } from "@raftkv/client/direct";
import type { SendDirect } from "@raftkv/core/api";
import type { StoreNode } from "@raftkv/server";
import { activeTraceHeaders } from "@raftkv/server/trace";
import { describeNodeEnd, nodeEndedFailure, nodeEndedResponse } from "./ended_node.ts";

/**
 * The client options that connect a client to the node in the same process, without a socket. Only
 * watches, backups and the like use `fetch`.
 */
export interface InProcessClientOptions {
  readonly direct: DirectChannel;
  readonly fetch: Fetch;
  readonly fetchOnce: Fetch;
}

/**
 * A node as its own program calls it. The client has no other node to try, so once this node has ended,
 * it gets a non-retryable failure that names the cause.
 */
export class OwnNode {
  readonly #node: StoreNode;
  #end: string | null = null;

  constructor(node: StoreNode) {
    this.#node = node;
    node.finished.then(() => null, (error) => error).then((error) =>
      this.#end = describeNodeEnd(error)
    );
  }

  /** Returns the options that connect one client handle to the node. */
  clientOptions(): InProcessClientOptions {
    return { direct: directChannel(this.openSession()), fetch: this.fetch, fetchOnce: this.fetch };
  }

  /** Opens a session, whose writes keep their order. */
  openSession(options: { readonly mustReadsWait?: () => boolean } = {}): SendDirect {
    const send = this.#node.api.openSession!(options);
    return (request, respond) => {
      if (this.#end !== null) return respond(nodeEndedFailure(this.#end, "not_applied"));
      send(request, respond);
    };
  }

  /** Passes a request to the node's Hono app. */
  readonly fetch: Fetch = async (url, init) => {
    if (this.#end !== null) return nodeEndedResponse(this.#end, "not_applied");
    const request = new Request(url, init);
    for (const [name, value] of Object.entries(activeTraceHeaders())) {
      request.headers.set(name, value);
    }
    return await this.#node.fetch(request);
  };
}
