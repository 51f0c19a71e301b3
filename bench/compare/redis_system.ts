/**
 * Redis from Debian's packages: a primary with two replicas, each of which syncs its log before it
 * answers, and three Sentinels for failover. A write counts once WAIT has confirmed it on all running
 * replicas.
 *
 * @module
 */

import { Ports } from "../../tools/harness/ports.ts";
import { Program } from "../../tools/harness/program.ts";
import { until } from "../../tools/harness/until.ts";
import type { Load, LoadResult } from "./load.ts";
import { ProcessNode } from "./process_node.ts";
import { ask, exchangeOf, RespClient, respLoop, setCommand, waitCommand } from "./resp.ts";
import type { Pairs, System, SystemNode } from "./system.ts";

/** As long as etcd's followers wait before an election; Sentinel's default is 30 seconds. */
const DOWN_AFTER_MS = 1_000;

/** Starts three nodes and their Sentinels. */
export async function startRedis(): Promise<System> {
  const system = new RedisSystem();
  try {
    await Promise.all(system.nodes.map((node) => node.start()));
    await system.leader();
    return system;
  } catch (error) {
    await system[Symbol.asyncDispose]();
    throw error;
  }
}

class RedisSystem implements System {
  readonly name = "Redis";
  readonly nodes: readonly RedisNode[];
  readonly #ports = new Ports();
  readonly #directory = Deno.makeTempDirSync({ prefix: "redis_" });
  readonly #sentinelPorts: readonly number[];
  readonly #sentinels: readonly Program[];

  constructor() {
    const ports = this.#ports.numbers.slice(0, 3);
    this.nodes = ports.map((port) => new RedisNode(port, { directory: this.#directory, of: this }));
    this.#sentinelPorts = this.#ports.numbers.slice(3, 6);
    this.#sentinels = this.#sentinelPorts.map((port) => {
      const file = `${this.#directory}/${port}.conf`;
      Deno.writeTextFileSync(file, sentinelSettings(port, ports[0]));
      return new Program("redis-server", [file, "--sentinel"]);
    });
  }

  get running(): readonly RedisNode[] {
    return this.nodes.filter(({ isRunning }) => isRunning);
  }

  leader(): Promise<RedisNode> {
    return until("Redis to have a primary with its replicas", async () => {
      const port = await this.primaryPort();
      const leader = this.running.find((node) => node.port === port);
      return await leader?.isHealthy() && await this.#isSettled() && leader;
    });
  }

  /** Waits until all Sentinels name the same primary, and returns its port. */
  primaryPort(): Promise<number> {
    return until("the Sentinels to agree on a primary", async () => {
      const replies = await this.#askSentinels("GET-MASTER-ADDR-BY-NAME");
      // The address is an array of host and port.
      const [port, ...others] = replies.map((reply) => Number(reply.split("\r\n")[4]));
      return others.every((other) => other === port) && port;
    });
  }

  /** Whether every Sentinel is in contact with all nodes and done with the last failover. */
  async #isSettled(): Promise<boolean> {
    const primaries = await this.#askSentinels("MASTER");
    const replicas = await this.#askSentinels("REPLICAS");
    const count = this.running.length - 1;
    return primaries.every((reply) =>
      /flags\r\n\$6\r\nmaster\r\n/.test(reply) && /num-other-sentinels\r\n\$1\r\n2/.test(reply)
    ) && replicas.every((reply) => reply.match(/flags\r\n\$5\r\nslave\r\n/g)?.length === count);
  }

  #askSentinels(command: string): Promise<string[]> {
    return Promise.all(
      this.#sentinelPorts.map((port) => ask(port, ["SENTINEL", command, NAME])),
    );
  }

  async load(load: Load): Promise<LoadResult> {
    const { port } = await this.leader();
    return await respLoop(port, { ...load, replicas: this.running.length - 1 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes, ...this.#sentinels].map((each) => each.kill()));
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#directory, { recursive: true });
  }
}

/** The primary's name for the Sentinels. */
const NAME = "bench";

function sentinelSettings(port: number, primary = 0): string {
  return [
    `port ${port}`,
    "bind 127.0.0.1",
    `sentinel monitor ${NAME} 127.0.0.1 ${primary} 2`,
    `sentinel down-after-milliseconds ${NAME} ${DOWN_AFTER_MS}`,
    `sentinel failover-timeout ${NAME} 10000`,
    "",
  ].join("\n");
}

class RedisNode extends ProcessNode implements SystemNode {
  readonly port: number;
  readonly name: string;
  readonly url: string;
  readonly #system: RedisSystem;
  readonly #directory: string;
  readonly #client: RespClient;

  constructor(
    port: number,
    { directory, of }: { readonly directory: string; readonly of: RedisSystem },
  ) {
    super();
    this.port = port;
    this.name = `r${port}`;
    this.url = `redis://127.0.0.1:${port}`;
    this.#system = of;
    this.#directory = `${directory}/${port}`;
    this.#client = new RespClient(port);
    Deno.mkdirSync(this.#directory);
  }

  protected async spawn(): Promise<Program> {
    const primary = await this.#system.primaryPort();
    return new Program("redis-server", [
      ...["--port", `${this.port}`, "--bind", "127.0.0.1", "--dir", this.#directory],
      ...["--appendonly", "yes", "--appendfsync", "always", "--save", ""],
      ...["--repl-diskless-sync-delay", "0"],
      ...primary === this.port ? [] : ["--replicaof", `127.0.0.1 ${primary}`],
    ]);
  }

  protected override disconnect(): void {
    this.#client.close();
  }

  /** Whether it is a replica in contact with its primary, or the primary of all others. */
  async isHealthy(): Promise<boolean> {
    const status = await ask(this.port, ["INFO", "replication"]);
    const replicas = status.match(/^slave\d+:.*state=online/gm)?.length ?? 0;
    return status.includes("master_link_status:up") || replicas === this.#system.running.length - 1;
  }

  put(key: string, value: string): Promise<void> {
    return this.putAll([[key, value]]);
  }

  putAll(pairs: Pairs): Promise<void> {
    const replicas = this.#system.running.length - 1;
    return this.#client.send(
      exchangeOf([
        ...pairs.map(([key, value]) => setCommand(key, value)),
        waitCommand(replicas),
      ]),
    );
  }
}
