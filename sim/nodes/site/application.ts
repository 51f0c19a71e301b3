// The software that the machines of a site run: the key-value store, or a program with its own state machine.

import { startNodeOn, type StoreNode } from "@raftkv/server/internal";
import type { PlainClient } from "../clients/plain_client.ts";
import type { Machine } from "./machine.ts";
import type { NodeStart } from "./node_run.ts";

/** Starts nodes, and asks them whether they serve. Its requests reject with a `Failure`. */
export interface Application {
  /** The token that the operator needs, if any. */
  readonly token?: string;
  /** Starts the node of a machine. */
  start(machine: Machine, options: NodeStart): Promise<StoreNode>;
  /** Reads linearizably at the machine of the client. */
  read(client: PlainClient): Promise<unknown>;
  /** Writes and reads at a machine, in the time of its client. */
  probe(client: PlainClient, machine: Machine): Promise<unknown>;
}

/** `raftkv serve`. */
export const STORE: Application = {
  start: (_, { host, config, ...options }) => startNodeOn(host, config, options),
  read: (client) => client.get("ready"),
  // A deletion is a write that a full store takes, too.
  probe: (client) => client.request("DELETE", "/v1/kv/probe").then(() => client.get("probe")),
};

const ROOT_TOKEN = "the-root-token-of-a-simulated-cluster";

/** `raftkv serve` with a root token, so that every client needs a token. */
export const GUARDED_STORE: Application = {
  ...STORE,
  token: ROOT_TOKEN,
  start: (machine, options) =>
    STORE.start(machine, { ...options, config: { ...options.config, rootToken: ROOT_TOKEN } }),
};
