// The requests that the test itself sends in each repetition: probes, workloads and foreign clients.

import { WriteLedger } from "../../sim/nodes/workloads/checkers/ledger.ts";
import { isRequestFailure } from "../../sim/nodes/workloads/checkers/failures.ts";
import { COUNTERS_WORKLOAD } from "../../sim/nodes/workloads/counters.ts";
import { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import { UPDATES_WORKLOAD } from "../../sim/nodes/workloads/updates.ts";
import type { User } from "../../sim/nodes/workloads/user.ts";
import { GrpcClient } from "../support/harness/protocols/grpc_client.ts";
import { until } from "../support/harness/until.ts";
import { realUser } from "../process/real_user.ts";
import { PROXY } from "./clients.ts";
import { ALL, type Deployment, URLS } from "./deployment.ts";

type Step = () => Promise<unknown>;

/** Steps, of which each runs once at a time. */
export class Load {
  readonly #user: User;
  /** Their keys are few, so the store does not grow. */
  readonly #scenarios = [COUNTERS_WORKLOAD, UPDATES_WORKLOAD].map((each) =>
    each.create({ ledger: new WriteLedger(Date.now) })
  );
  readonly #probes: readonly Step[];
  readonly #workloads: readonly Step[];
  readonly #foreign: readonly Step[];
  readonly #running = new Map<Step, Promise<unknown>>();

  constructor(deployment: Deployment, token: string) {
    const ca = deployment.read("ca.crt");
    const draw = new RandomDataSource(1, { isSmall: true });
    this.#user = realUser({ endpoints: URLS, token: deployment.read("root.token"), ca, draw });
    this.#probes = ALL.flatMap((host) => [
      () => deployment.passes(host, "livez"),
      () => deployment.passes(host, "readyz"),
      () => deployment.scrape(host),
    ]);
    this.#workloads = this.#scenarios.map((scenario) => () => scenario.step(this.#user));
    this.#foreign = [etcdStep({ ca, token }), denoKvStep(token)];
  }

  /** Starts the steps that have ended. A broken promise of a workload ends the process. */
  step({ isIdle }: { readonly isIdle: boolean }): void {
    const steps = [...this.#probes, ...isIdle ? [] : [...this.#workloads, ...this.#foreign]];
    for (const step of steps.filter((step) => !this.#running.has(step))) {
      const running = step().catch((error) => {
        if (this.#workloads.includes(step) && !isRequestFailure(error)) throw error;
      });
      this.#running.set(step, running.finally(() => this.#running.delete(step)));
    }
  }

  /** Checks that the foreign clients are served, and that no write was lost or made twice. */
  async verify({ needsLastNode = true } = {}): Promise<void> {
    const mayHang = (step: Step) => !needsLastNode && this.#probes.includes(step);
    await until("the steps to end", () => this.#running.keys().every(mayHang));
    for (const step of this.#foreign) await until("a foreign client", step);
    for (const scenario of this.#scenarios) await scenario.verify?.(this.#user);
  }
}

/** Returns a step that writes over gRPC, and reads the event from a watch that lasts. */
function etcdStep({ ca, token }: { readonly ca: string; readonly token: string }): Step {
  const client = new GrpcClient(URLS[0]!, { ca });
  const key = new TextEncoder().encode("own/etcd");
  const watch = client.open("watch", { token }).send({ createRequest: { key } });
  return async () => {
    await client.call("put", { key }, { token });
    return await watch.next();
  };
}

/** Returns the same for Deno's own client, through `raftkv proxy`. */
function denoKvStep(token: string): Step {
  Deno.env.set("DENO_KV_ACCESS_TOKEN", token);
  const opened = until("the proxy to listen", () => Deno.openKv(`http://${PROXY}/deno/own`));
  const watch = opened.then((kv) => kv.watch([["proxied"]]).getReader());
  return async () => {
    await (await opened).set(["proxied"], 1);
    return (await (await watch).read()).value;
  };
}
