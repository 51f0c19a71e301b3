// The last release on the hosts of a scenario, its upgrade, and writers of both releases.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { connect } from "@raftkv/client";
import { Writers } from "../compat/writers.ts";
import { until } from "../support/harness/until.ts";
import { ManualCluster } from "./drills/manual_cluster.ts";
import { HOSTS, logOf, operate, pathOn } from "./hosts.ts";
import type { Installation } from "./installation.ts";
import { storedStateOf } from "./stored_state.ts";

/** Both releases with their guides. */
export interface Releases {
  readonly last: Installation;
  readonly today: Installation;
}

/** A cluster that the last release has founded. */
export class OldCluster extends ManualCluster {
  readonly #releases: Releases;
  readonly #connects: readonly (typeof connect)[];
  #token = "";

  /** @param oldConnect That of the last release. */
  constructor(releases: Releases, oldConnect: typeof connect) {
    super(releases.today.checkout);
    this.#releases = releases;
    this.#connects = [connect, oldConnect];
  }

  /**
   * Follows the last release's guide up to the start, and then prepares today's shell.
   *
   * @param edit Changes the lines of that guide.
   */
  async install(edit = (lines: string) => lines): Promise<void> {
    const { last, today } = this.#releases;
    const count = last.blocks.findIndex((block) => block.includes("systemctl enable")) + 1;
    await operate(edit(`${last.blocks.slice(0, count).join("\n")}
      raftkv role put writers --readwrite by-
      raftkv token create writers --role writers > writers.token`));
    this.#token = this.read("writers.token");
    await operate(`cd "${today.checkout}"\n${today.blocks[0]}`);
  }

  /**
   * Installs a release node by node, by the lines of docs/upgrading.md.
   *
   * @param settings A script of `sed` for the settings of each host, which goes along with it.
   */
  async change(release: keyof Releases, settings = ""): Promise<void> {
    await this.follow(
      "docs/upgrading.md",
      "systemctl restart",
      (lines) =>
        lines.replace("$BUNDLE", () => `${this.#releases[release].checkout}/dist/raftkv.js`)
          .replace("systemctl", () => `"sed -i '${settings}' /etc/raftkv.env &&" systemctl`),
    );
  }

  /**
   * Checks that today's release does not start on the first host, names the ways on, and keeps its data.
   * The host then runs the last release again.
   *
   * @param settings A script of `sed` for its settings.
   */
  async assertRefused(reason: string, settings = ""): Promise<void> {
    const on = (lines: string) => operate(`ssh root@${HOSTS[0]} "${lines}"`);
    await on("systemctl stop raftkv && cp /usr/local/lib/raftkv.js /etc/raftkv.env /var/cache");
    const data = pathOn(HOSTS[0], "/var/lib/raftkv");
    const before = await storedStateOf(data);
    await operate(`scp "$BUNDLE" root@${HOSTS[0]}:/usr/local/lib/`);
    await on(`sed -i '${settings}' /etc/raftkv.env && systemctl start raftkv`);
    await on("flock --timeout 60 /var/log/lock true");
    for (const text of [reason, "--tls-mode off", "--tls-mode optional", "raftkv ca"]) {
      assertStringIncludes(logOf(HOSTS[0]), text);
    }
    assertEquals(await storedStateOf(data), before);
    await on("cp /var/cache/raftkv.js /usr/local/lib && cp /var/cache/raftkv.env /etc");
    await operate(`ssh root@${HOSTS[0]} systemctl start raftkv; ready 1`);
  }

  /**
   * Runs `work` while a client of each release writes to each node. No write may fail, and each node
   * must have exactly the acknowledged ones.
   *
   * @param ca The operator's file that the clients trust; null for plain text.
   */
  async whileWriting(
    ca: string | null,
    work: () => Promise<unknown>,
    hosts: readonly string[] = HOSTS,
  ): Promise<void> {
    const urls = hosts.map((host) => `${ca === null ? "http" : "https"}://${host}:8001`);
    const caller = { token: this.#token, ...ca === null ? {} : { tls: { ca: this.read(ca) } } };
    await using writers = new Writers({ urls, releases: this.#connects, credentials: caller });
    await writers.more(20);
    await work();
    await writers.more(20);
    await writers.stop();
    for (const url of urls) {
      await using kv = connect({ endpoints: [url], discover: false, timeoutMs: 60_000, ...caller });
      // The node has then applied all writes.
      await kv.get("by-");
      const stored = await Array.fromAsync(kv.list({ prefix: "by-", consistency: "stale" }));
      assertEquals(new Map(stored.map((item) => [item.key, item])), writers.book);
      if (url === urls.at(-1)) await kv.deletePrefix("by-");
    }
  }

  /** Waits until the member list has exactly the hosts' URLs with a scheme. */
  async untilListed(scheme: "http" | "https"): Promise<void> {
    const endpoints = HOSTS.map((host) => `${scheme}://${host}:8001`);
    const tls = scheme === "http" ? {} : { tls: { ca: this.read("pki/ca.crt") } };
    await using kv = connect({ endpoints, token: this.#token, ...tls });
    await until(`a member list with ${scheme}`, async () => {
      assertEquals((await kv.members()).members.map(({ url }) => url), endpoints);
      return true;
    });
  }
}
