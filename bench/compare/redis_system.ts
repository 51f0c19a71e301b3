// Redis from Debian's packages: a primary with two replicas, each of which syncs its log before it
// answers, and three Sentinels for failover. A write counts once WAIT has confirmed it on all running
// replicas.
//
// Its guarantees are weaker than those of the other systems. WAIT does not make it strongly consistent
// (https://redis.io/docs/latest/commands/wait/), and a primary reads without a check that it still is one.

import type { Place } from "../../tests/support/harness/processes/network.ts";
import { NodeProcess } from "../../tests/support/harness/processes/node_process.ts";
import { ProcessCluster } from "../../tests/support/harness/processes/process_cluster.ts";
import { Program } from "../../tests/support/harness/program.ts";
import { until } from "../../tests/support/harness/until.ts";
import type { Load, LoadResult } from "./load.ts";
import { ask, exchangeOf, RespClient, respLoop, setCommand, waitCommand } from "./resp.ts";
import type { Pairs, System, SystemNode } from "./system.ts";

/** As long as etcd's followers wait before an election; Sentinel's default is 30 seconds. */
const DOWN_AFTER_MS = 1_000;

/** Starts three nodes and their Sentinels. */
export function startRedis(): Promise<System> {
  return new RedisSystem().launch();
}

class RedisSystem extends ProcessCluster<RedisNode> implements System {
  readonly name = "Redis";
  readonly nodes: readonly RedisNode[] = this.network.founders.map((place) =>
    new RedisNode(place, { directory: this.path(place.id), of: this })
  );
  readonly #sentinelPorts = this.nodes.map(() => this.network.reservePort());

  protected override async startNodes(): Promise<void> {
    for (const port of this.#sentinelPorts) {
      const file = this.path(`${port}.conf`);
      Deno.writeTextFileSync(file, sentinelSettings(port, this.nodes[0]?.port));
      this.owned.use(new Program("redis-server", [file, "--sentinel"]));
    }
    await super.startNodes();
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

class RedisNode extends NodeProcess implements SystemNode {
  readonly port: number;
  readonly #system: RedisSystem;
  readonly #directory: string;
  readonly #client: RespClient;

  constructor(
    { id, url }: Place,
    { directory, of }: { readonly directory: string; readonly of: RedisSystem },
  ) {
    super({ id, url: url.replace("http", "redis") });
    this.port = Number(new URL(url).port);
    this.#system = of;
    this.#directory = directory;
    this.#client = new RespClient(this.port);
    Deno.mkdirSync(this.#directory);
  }

  async start(): Promise<void> {
    const primary = await this.#system.primaryPort();
    this.spawn("redis-server", [
      ...["--port", `${this.port}`, "--bind", "127.0.0.1", "--dir", this.#directory],
      ...["--appendonly", "yes", "--appendfsync", "always", "--save", ""],
      ...["--repl-diskless-sync-delay", "0"],
      ...primary === this.port ? [] : ["--replicaof", `127.0.0.1 ${primary}`],
    ]);
  }

  protected override onEnded(): void {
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
