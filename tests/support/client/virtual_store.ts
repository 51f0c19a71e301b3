// Real clients of real nodes in virtual time, with the events that a long-lived program must outlast.

import { assert } from "@std/assert";
import { connect, type ConnectedClient, type ConnectOptions } from "@raftkv/client";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { downloadAndCheckBackup } from "../../../sim/nodes/operator/maintenance.ts";
import type { Backup } from "../../../sim/nodes/operator/operator.ts";
import { restoreAll } from "../../../sim/nodes/operator/restore.ts";
import type { Plan } from "../../../sim/nodes/plan.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import type { Storm } from "../../../sim/nodes/storm.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { withThreeNodes } from "../../sim/nodes/three_nodes.ts";

/** The virtual time after which a wait, or a whole script, has failed. */
const WAIT_MS_MAX = 60_000;
const SCRIPT_MS_MAX = 300_000;

type Script = (store: VirtualStore) => Promise<void>;

/** Returns the response to a request, which is given as its method and path. */
export type Intercept = (request: string, send: () => Promise<Response>) => Promise<Response>;

/** A client in a process of its own. Only requests over HTTP are listed and intercepted. */
export interface VirtualProgram {
  readonly kv: ConnectedClient;
  readonly process: Process;
  /** All that `onError` has got. */
  readonly errors: Error[];
  /** The methods and paths of its requests. */
  readonly requests: string[];
  /** Its timers that have neither rung nor been cancelled. */
  readonly timers: Set<unknown>;
  intercept: Intercept;
}

/** The nodes of a test. */
export class VirtualStore {
  readonly site: VirtualCluster;
  readonly #storm: Storm;
  #count = 0;

  constructor(site: VirtualCluster, storm: Storm) {
    this.site = site;
    this.#storm = storm;
  }

  /** Starts a program. */
  program(
    changes: Partial<ConnectOptions> = {},
    transport: "HTTP" | "WebSocket" = "HTTP",
  ): VirtualProgram {
    const { world, network, members } = this.site;
    const process = new Process(world, "10.1.1.1");
    const options = connectOptionsOf({
      network,
      process,
      prng: world.prngFor(`program ${++this.#count}`),
      endpoints: [...members].map(({ url }) => url),
      token: undefined,
      timeoutMs: 10_000,
    }, transport);
    const fetch: NonNullable<ConnectOptions["fetch"]> = (url, init) => {
      const request = `${init.method ?? "GET"} ${decodeURIComponent(new URL(url).pathname)}`;
      program.requests.push(request);
      return program.intercept(request, () => options.fetch!(url, init));
    };
    const after = (delayMs: number, ring: () => void) => {
      const cancel = options.timers.after(delayMs, () => program.timers.delete(cancel) && ring());
      program.timers.add(cancel);
      return () => void (program.timers.delete(cancel) && cancel());
    };
    const program: VirtualProgram = {
      process,
      errors: [],
      requests: [],
      timers: new Set(),
      intercept: (_, send) => send(),
      kv: connect({
        ...options,
        fetch,
        fetchOnce: fetch,
        timers: { ...options.timers, after },
        onError: (error) => program.errors.push(error),
        ...changes,
      }),
    };
    return program;
  }

  /** Lets time pass. */
  pass(durationMs: number): Promise<void> {
    return this.site.world.sleep(durationMs);
  }

  /** Lets time pass until a condition holds. */
  async until(holds: () => boolean | Promise<boolean>, limitMs = WAIT_MS_MAX): Promise<void> {
    const endMs = this.site.world.nowMs + limitMs;
    while (!await holds()) {
      assert(this.site.world.nowMs < endMs, `Never: ${holds}`);
      await this.pass(100);
    }
  }

  /** Kills all nodes. */
  stop(): void {
    for (const machine of this.site.members) machine.kill();
  }

  /** Starts all nodes. */
  start(): void {
    for (const machine of this.site.members) machine.start();
  }

  /** Replaces the store by an empty one, which repeats revisions and the ids of leases. */
  replace(): void {
    for (const machine of this.site.members) machine.wipe(0);
    this.site.store = this.site.bootstrap();
    this.start();
  }

  /** Saves a backup. */
  backUp(): Promise<Backup> {
    return this.#storm.finish("backup", downloadAndCheckBackup);
  }

  /** Replaces the store by a backup. */
  restore(backup: Backup): Promise<void> {
    return this.#storm.finish("restore", (job) => restoreAll(job, backup));
  }
}

/** Runs a script with a store of one node, unless the plan has joiners. */
export function withStore(script: Script, plan: Partial<Plan> = {}): Promise<void> {
  return withThreeNodes((site, storm) => {
    const { world } = site;
    world.queue.after(SCRIPT_MS_MAX, () => world.fail("deadline", "The script does not end"));
    return script(new VirtualStore(site, storm));
  }, { joiners: 0, historyRevisions: null, ...plan });
}
