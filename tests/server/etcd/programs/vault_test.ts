// Two servers of Vault, unchanged, keep their data and the lock of the active one in a cluster.

import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { Ports } from "../../../support/harness/ports.ts";
import { Program } from "../../../support/harness/program.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { ask, type Question } from "../../../deploy/ask.ts";
import type { Servers } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { call, compactAndRestart, startWithShortHistory } from "./restarts.ts";

/** The statuses of `sys/health`. */
const HEALTH = { active: 200, standby: 429, uninitialized: 501, sealed: 503 };

/** One server of Vault. */
class Vault implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #url: string;
  readonly program: Program;

  constructor(servers: Servers) {
    const directory = this.#owned.use(new TemporaryDirectory());
    const [api, peer] = this.#owned.use(new Ports()).numbers.map((port) => `127.0.0.1:${port}`);
    this.#url = `http://${api}`;
    const timeouts = { request_timeout: "60s", lock_timeout: "120s" };
    const config = {
      storage: { etcd: { address: servers.urls.join(), ha_enabled: "true", ...timeouts } },
      listener: { tcp: { address: api, cluster_address: peer, tls_disable: true } },
      api_addr: this.#url,
      cluster_addr: `https://${peer}`,
      disable_mlock: true,
    };
    const file = directory.write("vault.json", JSON.stringify(config));
    this.program = this.#owned.use(
      new Program("vault", ["server", `-config=${file}`], { env: { HOME: directory.path } }),
    );
  }

  /** Sends a request that must succeed, and returns its JSON. */
  async send(path: string, question: Question) {
    const method = question.body === undefined ? "GET" : "POST";
    const { status, text } = await ask(`${this.#url}/v1/${path}`, { method, ...question });
    assert(status < 300, `${path}: ${status} ${text}`);
    return text === "" ? null : JSON.parse(text);
  }

  /** Waits until it reports a state. */
  async becomes(state: keyof typeof HEALTH): Promise<void> {
    const health = async () => (await ask(`${this.#url}/v1/sys/health`)).status;
    await until(`Vault to be ${state}`, async () => await health() === HEALTH[state])
      .catch((cause) => Promise.reject(new Error(this.program.stderr.slice(-4_000), { cause })));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }
}

/** Returns the keys of the servers that hold the lock or wait for it. */
async function claims(servers: Servers) {
  const range = { key: "/vault/core/lock/", range_end: "/vault/core/lock0" };
  return (await call(servers, ["range", range])).kvs ?? [];
}

Deno.test(
  "[system] Vault's standby takes over after a compaction and restarts",
  needs("vault"),
  async () => {
    await using servers = await startWithShortHistory();
    await using first = new Vault(servers);
    await using second = new Vault(servers);
    await first.becomes("uninitialized");
    const shares = { secret_shares: 1, secret_threshold: 1 };
    const { keys: [key], root_token: token } = await first.send("sys/init", { body: shares });
    await first.send("sys/unseal", { body: { key } });
    await first.becomes("active");
    await first.send("sys/mounts/secret", { token, body: { type: "kv" } });
    await first.send("secret/before", { token, body: { password: "old" } });
    await second.becomes("sealed");
    await second.send("sys/unseal", { body: { key } });
    await until(
      "the standby to wait for the lock",
      async () => (await claims(servers)).length === 2,
    );
    const claimsBefore = await claims(servers);

    await compactAndRestart(servers);

    await first.becomes("active");
    await second.becomes("standby");
    await second.send("secret/after", { token, body: { password: "new" } });
    assertEquals(await claims(servers), claimsBefore);

    first.program.signal("SIGTERM");
    await second.becomes("active");
    // This server has not cached them.
    assertEquals((await second.send("secret/before", { token })).data, { password: "old" });
    assertEquals((await second.send("secret/after", { token })).data, { password: "new" });
    for (const { program } of [first, second]) {
      assertNotMatch(program.stderr, /compacted|failed to acquire lock|leadership lost/);
    }
  },
);
