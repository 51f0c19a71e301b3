// The production HTTP interface of a simulated node, in virtual time.

import { invariant } from "@raftkv/core";
import type { CommandResult, KvStateMachine } from "@raftkv/core/kv";
import type { Input } from "@raftkv/core/replica";
import type { Cluster, RequestEnd, SimulatedNode } from "@raftkv/sim";
import { KvNodeService } from "../../../server/node/kv_node_service.ts";
import { NodeParts } from "../../../server/node/node_parts.ts";
import { hostWithClock } from "../host.ts";
import { MemoryStore } from "@raftkv/storage/memory";
import { Credentials } from "../../../server/auth/credentials.ts";
import { loadNodeConfig } from "../../../server/config/config.ts";
import { BUDGET_BYTES_MAX } from "../../../server/config/memory_limits.ts";
import { Origins } from "../../../server/config/origins.ts";
import type { Clock } from "../../../server/host/host.ts";
import { Monitor } from "../../../server/monitor/monitor.ts";
import { ByteBudget } from "../../../server/flow/byte_budget.ts";

/** A cluster of stores. */
export type World = Cluster<CommandResult>;

const CONFIG = loadNodeConfig({ flags: { data: ":memory:" }, env: {}, file: null });

/** The interface of one run of a node. */
export class HttpAdapter {
  readonly #service: KvNodeService;
  readonly #parts: NodeParts;

  /** Serves a running node. */
  constructor(world: World, node: SimulatedNode<CommandResult>) {
    const { replica } = node;
    const machine = node.machine as unknown as KvStateMachine | null;
    invariant(replica !== null && machine !== null, "the node runs", () => node.id);
    const host = hostWithClock({ nowMs: () => node.clock.monotonicMs, setTimer: timerIn(world) });
    const service: KvNodeService = new KvNodeService({
      host,
      clusterId: "simulated",
      replica,
      machine,
      config: CONFIG,
      credentials: new Credentials(CONFIG, host),
      origins: new Origins(),
      budget: new ByteBudget(BUDGET_BYTES_MAX, host.clock),
      monitor: new Monitor(host),
      store: new MemoryStore(),
      protocolVersionWith: () => Infinity,
      onEvent: () => {},
      push: (input) =>
        carry(world, node, input, (end) => {
          // The client sees the connection break instead.
          if (end.kind !== "disconnected") service.requests.onReply(end);
          world.queue.owesTurn = true;
        }),
      onInternalError: (thrown) => {
        throw thrown;
      },
    });
    this.#service = service;
    this.#parts = new NodeParts(service.parts());
  }

  /** Answers a request. */
  async fetch(request: Request): Promise<Response> {
    return await this.#service.app.fetch(request);
  }

  /** Called when the node may have applied entries. */
  onTurn(): void {
    this.#parts.onTurn(this.#service.host.clock.nowMs());
  }
}

function carry(
  world: World,
  { id, clock }: SimulatedNode<CommandResult>,
  input: Input,
  onEnd: (end: RequestEnd<CommandResult>) => void,
): void {
  invariant(input.kind === "propose" || input.kind === "read", "it is a request", () => input);
  const { requestId, deadlineMs } = input;
  const options = {
    timeoutMs: deadlineMs - clock.monotonicMs,
    onEnd: (end: RequestEnd<CommandResult>) => onEnd({ ...end, requestId }),
  };
  if (input.kind === "read") world.read(id, { ...options, mode: input.mode ?? "linearizable" });
  else world.propose(id, input.payload, options);
}

/** Wakes watches in virtual time. */
function timerIn({ queue }: World): Clock["setTimer"] {
  return (delayMs, ring) => {
    let isCancelled = false;
    queue.after(delayMs, () => {
      if (isCancelled) return;
      queue.owesTurn = true;
      ring();
    });
    // The feed cancels the timer of each call that it wakes.
    return { cancel: () => void (isCancelled = queue.owesTurn = true), keepAlive() {} };
  };
}
