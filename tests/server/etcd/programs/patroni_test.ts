// Patroni, unchanged, keeps two PostgreSQL servers, and its leader lock, in a cluster.

import { assertEquals } from "@std/assert";
import { Ports } from "../../../support/harness/ports.ts";
import { Program } from "../../../support/harness/program.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { Gateway } from "../../../support/etcd/gateway.ts";
import { Servers } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { outputOf } from "./output.ts";

const POSTGRES = "/usr/lib/postgresql/15/bin";
const PATIENCE = { waitMsMax: 180_000 };
/** PostgreSQL refuses to run as root. */
const AS_USER = Deno.uid() === 0
  ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
  : [];

/** Patroni and the PostgreSQL server that it runs. */
class Database implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #directory = this.#owned.use(new TemporaryDirectory());
  readonly #ports = this.#owned.use(new Ports()).numbers;
  readonly #patroni: Program;

  constructor(name: string, urls: readonly string[]) {
    const { path } = this.#directory;
    const [api, sql] = this.#ports.map((port) => `127.0.0.1:${port}`);
    const config = this.#directory.write(
      "patroni.yml",
      JSON.stringify({
        scope: "shop",
        name,
        etcd3: { hosts: urls.map((url) => new URL(url).host) },
        restapi: { listen: api, connect_address: api },
        watchdog: { mode: "off" },
        bootstrap: {
          dcs: { ttl: 20, loop_wait: 1, retry_timeout: 9 },
          initdb: ["no-sync", { auth: "trust" }],
        },
        postgresql: {
          listen: sql,
          connect_address: sql,
          bin_dir: POSTGRES,
          data_dir: `${path}/data`,
          pgpass: `${path}/pgpass`,
          authentication: {
            superuser: { username: "admin" },
            replication: { username: "replica" },
          },
          parameters: { unix_socket_directories: path, fsync: "off" },
          basebackup: ["no-sync", { checkpoint: "fast" }],
        },
      }),
    );
    Deno.chmodSync(path, 0o777);
    const [program = "", ...args] = [...AS_USER, "patroni", config];
    this.#patroni = new Program(program, args, { cwd: path, env: { HOME: path, LC_ALL: "C" } });
  }

  /** Waits until a statement succeeds with this output. */
  async answers(statement: string, output: string): Promise<void> {
    const args = ["-XAtq", "-h127.0.0.1", `-p${this.#ports[1]}`, "-Uadmin", "postgres"];
    const ask = () => outputOf(new Program(`${POSTGRES}/psql`, [...args, "-c", statement]));
    await until(statement, async () => await this.#isHealthy() && await ask() === output, PATIENCE)
      .catch((cause) => Promise.reject(new Error(this.#patroni.stderr.slice(-4_000), { cause })));
  }

  /** Ends Patroni and PostgreSQL at once. Patroni does not give up its lock. */
  async crash(): Promise<void> {
    this.#patroni.signal("SIGKILL");
    // The processes of PostgreSQL hold Patroni's output open, and may just be starting.
    await until("PostgreSQL to end", async () => {
      const lines = await Deno.readTextFile(`${this.#directory.path}/data/postmaster.pid`)
        .catch(() => "");
      if (parseInt(lines) > 0) Deno.kill(parseInt(lines), "SIGQUIT");
      return this.#patroni.hasEnded;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#patroni.hasEnded) await this.crash();
    await this.#owned.disposeAsync();
  }

  async #isHealthy(): Promise<boolean> {
    const response = await fetch(`http://127.0.0.1:${this.#ports[0]}/health`);
    await response.body?.cancel();
    return response.ok;
  }
}

Deno.test(
  "[system] Patroni starts a replica, and promotes it when the primary's lease expires",
  needs("patroni", `${POSTGRES}/postgres`, "setpriv"),
  async () => {
    await using servers = await Servers.start();
    await using primary = new Database("first", servers.urls);
    await primary.answers("CREATE TABLE IF NOT EXISTS orders AS SELECT 1 AS id", "");
    await using replica = new Database("second", servers.urls);
    await replica.answers("SELECT pg_is_in_recovery(), id FROM orders", "t|1");

    await (await servers.leader()).kill();
    await servers.leader();
    await primary.answers("UPDATE orders SET id = 2", "");
    await replica.answers("SELECT pg_is_in_recovery(), id FROM orders", "t|2");

    await primary.crash();
    await replica.answers("UPDATE orders SET id = id + 1 RETURNING id", "3");
    const names = ["leader", "members/first", "members/second"];
    using gateway = new Gateway((await servers.leader()).url);
    const [leader, first, second] = await Promise.all(
      names.map(async (name) =>
        (await gateway.call("range", { key: `/service/shop/${name}` })).kvs
      ),
    );
    assertEquals([leader?.[0]?.value, first], ["second", undefined]);
    assertEquals(leader?.[0]?.lease, second?.[0]?.lease);
  },
);
