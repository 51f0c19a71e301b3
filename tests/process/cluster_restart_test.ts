// `raftkv cluster` starts again after the steps of the manual. Each start combines several of them.

import { rmSync } from "node:fs";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { FakeS3 } from "../support/fake_s3.ts";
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

  start(env: Variables): Program {
    const args = ["cluster", "--ports", this.ports.join(), "--data", `${this.home}/data`];
    return new Program(Deno.execPath(), ["run", "-A", MAIN, ...args], { env });
  }

  /** Starts the cluster, sets the endpoints that it prints, and stops it after the work. */
  async withCluster(env: Variables, work: (cluster: Program) => Promise<unknown>): Promise<void> {
    const cluster = this.start(env);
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

    await t.step("after a restore from a file, which brings back all three members", async () => {
      await user.withCluster({ RAFTKV_RESTORE: backup }, async (cluster) => {
        await assertData();
        assertMatch(cluster.stdout, /n\d \| restored revision \d+/);
      });
    });
  },
);

Deno.test(
  "[system] raftkv cluster backs up to a bucket, and restores from it in a new folder and over old data",
  needs(LINUX),
  async (t) => {
    using user = new User();
    await using s3 = new FakeS3();
    const { home } = user;
    const { RAFTKV_BACKUP_URL, RAFTKV_BACKUP_ENDPOINT, ...secrets } = s3.env;
    const bucket: Variables = { RAFTKV_BACKUP_URL, RAFTKV_BACKUP_ENDPOINT };
    for (const [name, value] of Object.entries(secrets)) {
      Deno.writeTextFileSync(bucket[`${name}_FILE`] = `${home}/${name}`, value);
    }
    const read = () => user.run("get", "name", "--raw");
    const write = async (value: string) => {
      const { revision } = JSON.parse(await user.run("put", "name", value, "--json"));
      return await until("the write to reach the bucket", async () => {
        const { code, stdout } = await raftkv(["snapshot", "list", "--json"], { env: bucket });
        const backups: { moments: Variables[] }[] = code === 0 ? JSON.parse(stdout) : [];
        return backups.flatMap(({ moments }) => moments).find((each) => each.revision === revision);
      });
    };
    let first: Variables = {};
    await user.withCluster(bucket, async () => {
      user.env.RAFTKV_TOKEN = await user.run("auth", "enable");
      first = await write("first");
    });
    rmSync(`${home}/data`, { recursive: true });

    await t.step("it says how to restore instead of starting empty", async () => {
      await using cluster = user.start(bucket);
      assertEquals((await cluster.ended).code, 1);
      assertStringIncludes(cluster.stderr, `RAFTKV_RESTORE set to ${first.store}`);
      rmSync(`${home}/data`, { recursive: true });
    });

    await t.step(
      "in a new folder, where its tokens need a new secret",
      () =>
        user.withCluster({ ...bucket, RAFTKV_RESTORE: first.store! }, async (cluster) => {
          assertMatch(cluster.stdout, /n\d \| restored revision \d+/);
          assertEquals(await read(), "first");
          await user.run("put", "name", "second");
        }),
    );

    await t.step(
      "over old data",
      () =>
        user.withCluster(
          { ...bucket, RAFTKV_RESTORE: `${first.store}@${first.to}` },
          async (cluster) => {
            assertMatch(cluster.stdout, /the old files now end in \.before-/);
            assertEquals(await read(), "first");
          },
        ),
    );
  },
);
