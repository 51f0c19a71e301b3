// Three real nodes in this process, whose messages to each other a test can hold back and release.

import { loadNodeConfig, type RunningNode } from "@raftkv/server";
import { startNodeOn } from "@raftkv/server/internal";
import { Ports } from "./harness/ports.ts";
import { TemporaryDirectory } from "./harness/temporary_directory.ts";
import { until } from "./harness/until.ts";
import { HeldLinks } from "./harness/held_links.ts";

const IDS = ["n1", "n2", "n3"];

/** The nodes n1 to n3. Their leader changes only when it stops. */
export class LinkedNodes implements AsyncDisposable {
  readonly #ports = new Ports();
  readonly #files = new TemporaryDirectory();
  readonly #running = new Map<string, RunningNode>();
  readonly #links = new HeldLinks((port) => IDS[this.#ports.numbers.indexOf(port)]);

  /** Starts a new cluster, in which n1 follows. */
  static async start(): Promise<LinkedNodes> {
    await using owned = new AsyncDisposableStack();
    const nodes = owned.use(new LinkedNodes());
    // n1 wins the first election with a short timeout, and hands over when it stops.
    await Promise.all(IDS.map((id) => nodes.start(id, id === "n1" ? 300 : undefined)));
    await nodes.ready(...IDS);
    await nodes.stop("n1");
    await nodes.start("n1");
    await nodes.ready(...IDS);
    owned.move();
    return nodes;
  }

  urlOf(id: string): string {
    return `http://127.0.0.1:${this.#ports.numbers[IDS.indexOf(id)]}`;
  }

  directoryOf(id: string): string {
    return `${this.#files.path}/${id}`;
  }

  /** Sends a running node a request, without a connection. */
  fetch(id: string, path: string, init: RequestInit = {}): Promise<Response> {
    return this.#running.get(id)!.fetch(new Request(`${this.urlOf(id)}${path}`, init));
  }

  async start(id: string, electionTimeoutMs = 20_000): Promise<void> {
    const flags = {
      id,
      listen: new URL(this.urlOf(id)).host,
      data: this.directoryOf(id),
      cluster: IDS.map((each) => `${each}=${this.urlOf(each)}`).join(),
      "election-timeout-ms-min": `${electionTimeoutMs}`,
      "election-timeout-ms-max": `${2 * electionTimeoutMs}`,
    };
    const config = loadNodeConfig({ flags, env: {}, file: null });
    this.#running.set(id, await startNodeOn(this.#links.hostOf(id), config));
  }

  /** Stops nodes cleanly. A leader goes last, so that it hands over to none of them. */
  async stop(...ids: string[]): Promise<void> {
    const order: string[] = [];
    for (const id of ids.filter((each) => this.#running.has(each))) {
      const { role } = await (await this.fetch(id, "/health")).json();
      if (role === "leader") order.push(id);
      else order.unshift(id);
    }
    for (const id of order) {
      await this.#running.get(id)!.close();
      this.#running.delete(id);
    }
  }

  /** Waits until these nodes serve linearizable reads. */
  async ready(...ids: string[]): Promise<void> {
    for (const id of ids) {
      await until(`${id} to be ready`, async () => (await this.fetch(id, "/readyz")).ok);
    }
  }

  /** Holds back the messages of some directions, as a network does that no node sees fail. */
  hold(isHeld: (from: string, to: string) => boolean): void {
    this.#links.hold(isHeld);
  }

  /** Delivers all that was held back, and holds nothing more. */
  release(): void {
    this.#links.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.release();
    await this.stop(...IDS);
    this.#files[Symbol.dispose]();
    this.#ports[Symbol.dispose]();
  }
}
