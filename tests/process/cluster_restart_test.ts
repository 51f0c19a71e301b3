// `raftkv cluster` starts again after the steps of the manual. Each start combines several of them.

import { rmSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { readBlocks } from "../support/harness/checkout.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { runOrThrow } from "../../tools/run.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { LINUX, needs } from "../support/needs.ts";
import { shown } from "./cluster_task.ts";

type Variables = Record<string, string>;

/** A user whose files are all below a symbolic link. */
class User implements Disposable {
  readonly #files = new TemporaryDirectory();
  readonly #reserved = new Ports();
  readonly home = `${this.#files.path}/link`;
  readonly ports = this.#reserved.numbers.slice(0, 3);
  /** The variables of the terminal for commands, which the cluster does not see. */
  readonly env: Variables = {};

  constructor() {
    Deno.mkdirSync(`${this.#files.path}/real`);
    Deno.symlinkSync("real", this.home);
  }

  /** Runs a command that must succeed, and returns its output. */
  async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await raftkv([...args, "--timeout", "60s"], { env: this.env });
    assertEquals(code, 0, stderr);
    return stdout.trim();
  }

  /** Starts the cluster, sets the endpoints that it prints, and stops it after the work. */
  async withCluster(env: Variables, work: (cluster: Program) => Promise<unknown>): Promise<void> {
    const args = ["cluster", "--ports", this.ports.join(), "--data", `${this.home}/data`];
    const cluster = new Program(Deno.execPath(), ["run", "-A", MAIN, ...args], { env });
    try {
      this.env.RAFTKV_ENDPOINTS = (await shown(cluster, /export RAFTKV_ENDPOINTS=(\S+)\n/))[1]!;
      await work(cluster);
    } catch (cause) {
      throw new Error(cluster.stdout + cluster.stderr, { cause });
    } finally {
      cluster.signal("SIGTERM");
      await cluster.ended;
    }
    assertEquals((await cluster.ended).code, 0, cluster.stderr);
  }

  [Symbol.dispose](): void {
    this.#reserved[Symbol.dispose]();
    this.#files[Symbol.dispose]();
  }
}

/** Returns settings with every kind of file, and some that are meant for a single node. */
function settingsIn(home: string): Variables {
  return {
    RAFTKV_SECRET_FILE: `${home}/pki/secret`,
    RAFTKV_ROOT_TOKEN_FILE: `${home}/pki/root.token`,
    RAFTKV_TLS_CERT: `${home}/pki/n1.crt`,
    RAFTKV_TLS_KEY: `${home}/pki/n1.key`,
    RAFTKV_TLS_CA: `${home}/pki/ca.crt`,
    RAFTKV_TLS_MODE: "mutual",
    RAFTKV_BACKUP_DIR: `${home}/backups/local`,
    RAFTKV_BACKUP_INTERVAL_MS: "1s",
    RAFTKV_SNAPSHOT_LOG_BYTES_MIN: "1",
    RAFTKV_LOG_LEVEL: "error",
    RAFTKV_HEAL: "on",
    RAFTKV_ID: "other",
    RAFTKV_DATA: ":memory:",
  };
}

Deno.test(
  "[system] raftkv cluster restarts with its data after TLS changes, member removal, recovery and restore",
  needs(LINUX),
  async (t) => {
    using user = new User();
    const { home, env } = user;
    const assertData = async () => assertEquals(await user.run("get", "name", "--raw"), "kept");
    const backup = `${home}/monday.backup`;
    await user.run("certs", `${home}/pki`);
    await user.withCluster({}, async () => {
      await user.run("put", "name", "kept");
      env.RAFTKV_TOKEN = await user.run("auth", "enable");
    });

    await t.step("restarts with all credential files and mutual TLS", () => {
      env.RAFTKV_CACERT = `${home}/pki/ca.crt`;
      env.RAFTKV_CLIENT_CERT = `${home}/pki/n2.crt`;
      env.RAFTKV_CLIENT_KEY = `${home}/pki/n2.key`;
      return user.withCluster(settingsIn(home), async (cluster) => {
        await assertData();
        await user.run("snapshot", "save", backup);
        await until("a scheduled backup", () => cluster.stdout.includes("saved a backup"));
      });
    });

    await t.step(
      "restarts without the credential files or a token after one node's directory is lost",
      () => {
        for (const name of ["CACERT", "CLIENT_CERT", "CLIENT_KEY"]) delete env[`RAFTKV_${name}`];
        Deno.removeSync(`${home}/data/n3`, { recursive: true });
        return user.withCluster({ RAFTKV_TOKEN_FILE: `${home}/missing` }, async (cluster) => {
          assertMatch(cluster.stdout, /Requests need a token/);
          await assertData();
          // A request that n3 takes just before its exit would have an unknown outcome.
          await until(
            "n3 to exit",
            () => (cluster.stdout + cluster.stderr).includes("not restarted"),
          );
          await user.run("member", "remove", "n3");
        });
      },
    );

    await t.step("after the removal of a member", () => user.withCluster({}, assertData));

    await t.step("after a recovery from one member", async () => {
      for (const id of ["n1", "n3"]) rmSync(`${home}/data/${id}`, { recursive: true, force: true });
      await user.run("recover", "--force-new-cluster", "--data", `${home}/data/n2`, "--yes");
      await user.withCluster({}, async (cluster) => {
        await assertData();
        assertMatch(cluster.stderr, /not starting n1, n3/);
      });
    });

    await t.step("after a restore", async () => {
      const [block] = readBlocks("docs/backup.md", "Restore the local cluster");
      const lines = block!.replace(/800(\d)/g, (_, n) => `${user.ports[n - 1]}`);
      const command = `raftkv() { "${Deno.execPath()}" run -A "${MAIN}" "$@"; }`;
      await runOrThrow("sh", ["-ec", `${command}\n${lines}`], { cwd: home });
      await user.withCluster({}, assertData);
    });
  },
);
