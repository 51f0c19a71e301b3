// Follows "Operate it" of the embedding guide with examples/replicated_app, while visitors sign it.

import { assertEquals } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Project } from "../support/harness/install/project.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";
import {
  GuestbookHosts,
  guideBlock,
  joining,
  printed,
  ROOT_TOKEN,
  SECRET,
  SECRETS,
  type Variables,
  Visitors,
} from "./guestbook_hosts.ts";

const FIRST = `${SECRETS}\n${guideBlock("HOST=10.0.0.1")}`;
const RAFTKV = `deno run -qA --config "${CHECKOUT}deno.json" "${CHECKOUT}cli/main.ts"`;

/** The warnings that a slow disk or a busy machine rightly causes, whatever the settings are. */
const SLOWNESS =
  /stepped down, and|has waited \d+ s for|no connection to|stays a learner|cannot reach a majority/;

Deno.test(
  "[system] examples/replicated_app loses no note through deploys, TLS, a replacement, a shrink and a restore",
  needs(LINUX, "npm"),
  async (t) => {
    await using project = new Project();
    await project.link([]);
    await project.run(...guideBlock("three_copies.ts").split("\n").slice(0, -1));
    await using hosts = new GuestbookHosts(project);
    await using visitors = new Visitors(hosts);
    const operator = new Operator(project, { hosts, visitors });
    const steps: Record<string, () => Promise<void>> = {
      "three copies start without a warning": () => operator.grow(),
      "a copy on an empty directory is ready only when it votes": () => operator.deployEmpty(),
      "TLS is added one copy at a time": () => operator.addTls(),
      "RAFTKV_REPLACES leaves three voters": () => operator.replaceHost(),
      "the last copy of a shrunk cluster restarts with unchanged settings": () => operator.shrink(),
      "a restored copy has every acknowledged note": () => operator.restore(),
    };
    for (const [name, step] of Object.entries(steps)) if (!await t.step(name, step)) return;
  },
);

/** Returns lines of the guide as for a cluster that has no TLS, or is getting it. */
function plain(lines: string, mode: "off" | "optional" = "off"): string {
  return lines.replaceAll("https:", "http:").replace("TLS_MODE=required", `TLS_MODE=${mode}`);
}

class Operator {
  readonly #project: Project;
  readonly #hosts: GuestbookHosts;
  readonly #visitors: Visitors;

  constructor(
    project: Project,
    { hosts, visitors }: { hosts: GuestbookHosts; visitors: Visitors },
  ) {
    this.#project = project;
    this.#hosts = hosts;
    this.#visitors = visitors;
  }

  async grow(): Promise<void> {
    await this.#start(1, plain(FIRST));
    await Promise.all([2, 3].map(async (host) => {
      await printed(await this.#start(host, plain(joining(host))), "became a voter");
    }));
    const lines = [...this.#hosts.copies.values()].flatMap(({ stdout }) => stdout.split("\n"));
    assertEquals(lines.filter((line) => /WARN|ERROR/.test(line) && !SLOWNESS.test(line)), []);
  }

  async deployEmpty(): Promise<void> {
    for (const host of [1, 2, 3]) {
      await this.#stop(host);
      Deno.removeSync(`${this.#project.path}/host-${host}`, { recursive: true });
      await this.#hosts.start(host, plain(joining(host)));
      await using kv = this.#hosts.connect(host);
      const { members } = await kv.members({ consistency: "stale" });
      assertEquals(members.map(({ role }) => role), ["voter", "voter", "voter"]);
      this.#visitors.add(host);
    }
  }

  async addTls(): Promise<void> {
    for (const host of [3, 2, 1]) {
      await this.#stop(host);
      await this.#start(host, plain(joining(host), "optional"));
    }
    this.#hosts.scheme = "https";
    for (const host of [3, 2, 1]) {
      await this.#stop(host);
      await this.#start(host, joining(host));
    }
    await until(
      "a member list with https",
      async () => (await this.#members()).every(({ url }) => url.startsWith("https:")),
    );
    assertEquals(this.#visitors.failed, []);
  }

  async replaceHost(): Promise<void> {
    await this.#stop(3);
    const replaced = (await this.#members()).find(({ url }) => url.includes("127.0.0.3"))!;
    await this.#start(4, joining(4), { RAFTKV_REPLACES: replaced.id });
    const hostnames = (await this.#members()).map(({ url }) => new URL(url).hostname);
    assertEquals(hostnames.sort(), ["127.0.0.1", "127.0.0.2", "127.0.0.4"]);
  }

  async shrink(): Promise<void> {
    for (const { id, url } of await this.#members()) {
      const host = Number(new URL(url).hostname.at(-1));
      if (host === 1) continue;
      await this.#visitors.remove(host);
      await this.#raftkv(`member remove ${id}`);
      assertEquals((await this.#hosts.copies.get(host)!.ended).code, 1);
    }
    await this.#stop(1);
    await this.#start(1, joining(1));
  }

  async restore(): Promise<void> {
    await this.#visitors.remove(1);
    await this.#raftkv("snapshot save monday.backup");
    await this.#hosts.stop(1);
    // The backup knows the first host by a URL with TLS.
    await Promise.all(
      [1, 2, 3].map((host) =>
        this.#hosts.start(host, plain(joining(host)), {
          RAFTKV_DATA: `restored-${host}`,
          RAFTKV_RESTORE: "monday.backup",
        })
      ),
    );
    this.#hosts.scheme = "http";
    await using kv = this.#hosts.connect(2);
    const notes = await Array.fromAsync(
      kv.list({ prefix: "deno/default/'notes'/" }),
      ({ value }) => value,
    );
    assertEquals(notes.sort(), this.#visitors.acknowledged.toSorted());
  }

  async #start(host: number, lines: string, env: Variables = {}) {
    const copy = await this.#hosts.start(host, lines, env);
    this.#visitors.add(host);
    await this.#visitors.progress();
    return copy;
  }

  async #stop(host: number): Promise<void> {
    await this.#visitors.remove(host);
    await this.#hosts.stop(host);
  }

  /** Runs a command against the first host, which has TLS by now. */
  #raftkv(command: string): Promise<string> {
    const endpoint = this.#hosts.memberUrl(1);
    const variables =
      `RAFTKV_ENDPOINTS=${endpoint} RAFTKV_TOKEN=${ROOT_TOKEN} RAFTKV_SECRET=${SECRET}`;
    return this.#project.run(`${variables} ${RAFTKV} ${command}`);
  }

  async #members(): Promise<readonly { readonly id: string; readonly url: string }[]> {
    return JSON.parse(await this.#raftkv("member list --json")).members;
  }
}
