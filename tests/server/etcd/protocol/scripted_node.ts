// gRPC and the gateway on a real port, in front of methods that a test gives.

import { assertEquals } from "@std/assert";
import { once } from "node:events";
import { Dispatcher } from "../../../../server/etcd/protocol/dispatcher.ts";
import { grpcHandler } from "../../../../server/etcd/protocol/grpc.ts";
import type { Call, EtcdService } from "../../../../server/etcd/protocol/service.ts";
import { listenerHandler } from "../../../../server/http/adapter.ts";
import { createApp } from "../../../../server/http/app.ts";
import { listen } from "../../../../server/listener/listener.ts";
import {
  type Listener,
  LISTENER_LIMITS,
  type ListenerLimits,
} from "../../../../server/listener/options.ts";
import { ByteBudget } from "../../../../server/flow/byte_budget.ts";
import { FakeService } from "../../fake_service.ts";
import type { Clock } from "../../../../server/host/host.ts";
import { systemHost } from "../../../../server/host/system_host.ts";
import { BUDGET_BYTES_MAX } from "../../../../server/config/memory_limits.ts";
import { GrpcClient } from "../../../support/harness/protocols/grpc_client.ts";

export class ScriptedNode implements AsyncDisposable {
  readonly service = new FakeService();
  readonly internalErrors: unknown[] = [];
  readonly dispatcher: Dispatcher;
  readonly app: ReturnType<typeof createApp>;
  readonly listener: Listener;
  readonly url: string;
  #grpc: GrpcClient | undefined;

  constructor(
    methods: Partial<EtcdService>,
    { budgetBytes = BUDGET_BYTES_MAX, budgetClock = systemHost.clock, ...limits }:
      & Partial<ListenerLimits>
      & {
        budgetBytes?: number;
        budgetClock?: Clock;
      } = {},
  ) {
    const { service } = this;
    service.budget = new ByteBudget(budgetBytes, budgetClock);
    const onInternalError = (thrown: unknown) => this.internalErrors.push(thrown);
    const etcd = new Dispatcher({ service, methods, electionTimeoutMs: 1_000, onInternalError });
    this.dispatcher = etcd;
    this.app = createApp(service, { onInternalError, etcd });
    this.listener = listen({
      host: systemHost,
      address: { host: "127.0.0.1", port: 0 },
      limits: { ...LISTENER_LIMITS, ...limits },
      budget: service.budget,
      handle: listenerHandler(this.app),
      handleGrpc: grpcHandler(etcd),
      onPeerSocket() {},
      onClientSocket() {},
    });
    this.url = `http://127.0.0.1:${this.listener.port}`;
  }

  /** A client, which connects at its first use. */
  get grpc(): GrpcClient {
    return this.#grpc ??= new GrpcClient(this.url);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.dispatcher.stop();
    await this.#grpc?.[Symbol.asyncDispose]();
    await this.listener.close();
    assertEquals(this.internalErrors, []);
  }
}

/** Waits for the end of a call, and returns its reason as a client would see it. */
export async function endOf({ signal }: Call): Promise<string> {
  if (!signal.aborted) await once(signal, "abort");
  return `${signal.reason.code} ${signal.reason.message}`;
}
