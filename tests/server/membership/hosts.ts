// Three hosts with TLS and tokens, whose volumes can be lost.

import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Kv } from "@raftkv/client";
import type { RunningNode } from "@raftkv/server";
import { type Host, systemHost } from "@raftkv/server/internal";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";

/** The names of the hosts. */
export const IDS = ["n1", "n2", "n3"];

/** The command that messages name as the way out. */
export const RECOVER = "raftkv recover --force-new-cluster";

/** Three hosts and a spare one named `clone`, each of which runs at most one node. */
export class Hosts implements AsyncDisposable {
  readonly site = new InProcessCluster();
  readonly #ports = new Ports();
  readonly #nodes = new Map<string, RunningNode>();
  readonly list = IDS.map((id) => `${id}=${this.url(id)}`).join();

  readonly #flags: Readonly<Record<string, string>>;
  readonly #hostOf: (id: string) => Host;

  /**
   * @param flags Further settings of the nodes that `start` starts.
   * @param hostOf Returns what a node runs on.
   */
  constructor(
    flags: Readonly<Record<string, string>> = {},
    hostOf: (id: string) => Host = () => systemHost,
  ) {
    this.#flags = flags;
    this.#hostOf = hostOf;
  }

  url(id: string): string {
    return `https://localhost:${this.port(id)}`;
  }

  port(id: string): number {
    return this.#ports.numbers[[...IDS, "clone"].indexOf(id)]!;
  }

  client(id: string): Kv {
    const { site } = this;
    const tls = { ca: site.read("ca.crt") };
    return site.connect({ url: this.url(id) }, { token: site.root, tls, webSocket: false });
  }

  async startWith(id: string, flags: Readonly<Record<string, string>>): Promise<void> {
    const { site } = this;
    const node = await site.start({
      ...site.tls,
      ...site.closed,
      data: site.path(id),
      listen: `127.0.0.1:${this.port(id)}`,
      "heartbeat-ms": "50",
      "election-timeout-ms-min": "400",
      "election-timeout-ms-max": "800",
      ...flags,
    }, this.#hostOf(id));
    this.#nodes.set(id, node);
  }

  async start(...ids: string[]): Promise<void> {
    await Promise.all(
      ids.map((id) => this.startWith(id, { id, cluster: this.list, ...this.#flags })),
    );
  }

  /** Starts nodes, and waits until each has the key and knows the directories of the others. */
  async found(key: string, ids: readonly string[]): Promise<void> {
    await this.start(...ids);
    await until("a write", () => this.client(ids[0]!).put(key, 1));
    for (const id of ids) await this.untilVoters(id, ids.length);
  }

  async untilVoters(id: string, count: number): Promise<void> {
    const client = this.client(id);
    await until(`${id} to have met ${count} voters`, async () => {
      const { members, joint } = await client.members();
      const voters = members.filter((each) => each.role === "voter" && each.incarnation);
      return !joint && voters.length === count;
    });
  }

  async stop(...ids: string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#nodes.get(id)?.close()));
  }

  async wipe(...ids: string[]): Promise<void> {
    await this.stop(...ids);
    for (const id of ids) await Deno.remove(this.site.path(id), { recursive: true });
  }

  async ended(id: string, message: string): Promise<void> {
    let error: unknown;
    this.#nodes.get(id)!.finished.catch((thrown) => error = thrown);
    assertStringIncludes(String(await until(`${id} to end`, () => error)), message);
  }

  /** Waits until a node reports a refused link for this reason. */
  async refusal(reason: string): Promise<void> {
    await until(
      `a refusal with "${reason}"`,
      () => this.site.events.some((each) => "reason" in each && each.reason.includes(reason)),
    );
  }

  async keysAt(id: string): Promise<string[]> {
    const client = this.client(id);
    const keys = [];
    for (const key of ["old", "new"]) if (await client.get(key)) keys.push(key);
    return keys;
  }

  async recover(id: string): Promise<void> {
    const where = ["--data", this.site.path(id), "--id", id, "--advertise", this.url(id)];
    assertEquals((await raftkv(["recover", "--force-new-cluster", "--yes", ...where])).code, 0);
    await this.startWith(id, { advertise: this.url(id) });
  }

  async backup(): Promise<void> {
    const headers = { authorization: `Bearer ${this.site.root}` };
    const request = new Request(`${this.url("n1")}/v1/snapshot`, { headers });
    const response = await this.#nodes.get("n1")!.fetch(request);
    await Deno.writeFile(this.site.path("backup"), await response.bytes());
  }

  async restore(...ids: string[]): Promise<void> {
    await this.wipe(...ids);
    for (const id of ids) {
      const where = ["--data", this.site.path(id), "--id", id, "--cluster", this.list];
      const { code } = await raftkv(["snapshot", "restore", this.site.path("backup"), ...where]);
      assertEquals(code, 0);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site[Symbol.asyncDispose]();
    this.#ports[Symbol.dispose]();
  }
}
