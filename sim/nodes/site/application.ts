// The software that the simulated machines run. This file defines the interface, and implements it
// for the key-value store. `../program/bank_program.ts` implements it for a program with its own
// state machine. Machines, the operator and the checks use it, so they work with either.

import { KvStateMachine } from "@raftkv/core/kv";
import { startNodeOn, type StoreNode } from "@raftkv/server";
import type { ReplayMachine } from "@raftkv/server/backup-files";
import type { PlainClient } from "../clients/plain_client.ts";
import type { Machine } from "./machine.ts";
import type { NodeStartOptions } from "./node_run.ts";

/**
 * The software that simulated machines run: it starts a node, and tests whether the node serves. A
 * failed request rejects with a `Failure`.
 */
export interface Application {
  /** The access token that the simulated operator must send, if the nodes require one. */
  readonly token?: string;
  /** Starts the node of a machine. */
  start(machine: Machine, options: NodeStartOptions): Promise<StoreNode>;
  /** Returns a state machine in its initial state, into which a check replays a backup. */
  createMachine(): ReplayMachine;
  /** Makes a linearizable read at the node that `client` talks to. */
  read(client: PlainClient): Promise<unknown>;
  /** Makes a write and then a read at the node of `machine`, which `client` talks to. */
  probe(client: PlainClient, machine: Machine): Promise<unknown>;
}

/** The key-value store, as `raftkv serve` runs it. */
export const KV_STORE_APPLICATION: Application = {
  start: (_, { host, config, ...options }) => startNodeOn(host, config, options),
  createMachine: () => new KvStateMachine(),
  read: (client) => client.get("ready"),
  // The write is a deletion, because even a full store accepts that.
  probe: (client) => client.request("DELETE", "/v1/kv/probe").then(() => client.get("probe")),
};

const ROOT_TOKEN = "the-root-token-of-a-simulated-cluster";

/** `raftkv serve` with a root token, so that every client needs a token. */
export const KV_STORE_APPLICATION_WITH_AUTH: Application = {
  ...KV_STORE_APPLICATION,
  token: ROOT_TOKEN,
  start: (machine, options) =>
    KV_STORE_APPLICATION.start(machine, {
      ...options,
      config: { ...options.config, rootToken: ROOT_TOKEN },
    }),
};
