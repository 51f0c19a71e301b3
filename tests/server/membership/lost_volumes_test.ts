// Members that come back with empty directories and unchanged settings, with TLS and tokens.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import type { Kv } from "@raftkv/client";
import { NotAMemberError, type RunningNode } from "@raftkv/server";
import { Site } from "../../../tools/harness/site.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { Ports } from "../../../tools/harness/ports.ts";
import { until } from "../../../tools/harness/until.ts";

const IDS = ["n1", "n2", "n3"];
const RECOVER = "raftkv recover --force-new-cluster";

/** Three hosts, each of which runs at most one node. */
class Hosts implements AsyncDisposable {
  readonly site = new Site();
  readonly #ports = new Ports();
  readonly #nodes = new Map<string, RunningNode>();
  readonly list = IDS.map((id) => `${id}=${this.url(id)}`).join();

  url(id: string): string {
    return `https://localhost:${this.port(id)}`;
  }

  port(id: string): number {
    return this.#ports.numbers[IDS.indexOf(id)]!;
  }

  client(id: string): Kv {
    const { site } = this;
    const tls = { ca: site.read("ca.crt") };
    return site.connect({ url: this.url(id) }, { token: site.root, tls, webSocket: false });
  }

  async startWith(id: string, flags: Readonly<Record<string, string>>): Promise<void> {
    const { site } = this;
    const node = await site.start({
      ...{ ...site.tls, ...site.closed, data: site.path(id), listen: `127.0.0.1:${this.port(id)}` },
      ...{ "heartbeat-ms": "50", "election-timeout-ms-min": "400" },
      ...{ "election-timeout-ms-max": "800", ...flags },
    });
    this.#nodes.set(id, node);
  }

  async start(...ids: string[]): Promise<void> {
    for (const id of ids) await this.startWith(id, { id, cluster: this.list });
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
      const { members } = await client.members();
      return members.filter((each) => each.role === "voter" && each.incarnation).length === count;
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

Deno.test("empty nodes found no store while a member with data answers, nor after it has stopped", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.stop(...IDS);
  await hosts.wipe("n2", "n3");
  hosts.site.events.length = 0;
  await hosts.start("n1");
  // An empty node waits for the other members for one election timeout.
  const patient = { "election-timeout-ms-min": "20000", "election-timeout-ms-max": "25000" };
  for (const id of ["n2", "n3"]) await hosts.startWith(id, { id, cluster: hosts.list, ...patient });
  for (const id of ["n2", "n3"]) await hosts.ended(id, RECOVER);
  assertEquals(hosts.site.events.filter(({ kind }) => kind === "leader_elected"), []);
  await hosts.stop("n1");
  await assertRejects(() => hosts.start("n2"), NotAMemberError, RECOVER);
  const { stdout } = await raftkv(["wal", "verify", hosts.site.path("n2")]);
  assertStringIncludes(stdout, "A node would refuse to start");

  await hosts.recover("n1");
  await hosts.wipe("n2", "n3");
  await hosts.start("n2", "n3");
  for (const id of ["n2", "n3"]) await hosts.ended(id, "--join in place of --cluster");
  assertEquals(await hosts.keysAt("n1"), ["old"]);
});

// n2 dials n3 and is dialed by n1, so that both sides of the handshake learn of the loss.
for (const [chosen, key] of [["n2", "old"], ["n3", "new"]] as const) {
  Deno.test(`a second store ends when the data return, and the operator keeps the ${key} one`, async () => {
    await using hosts = new Hosts();
    await hosts.found("old", IDS);
    await hosts.stop(...IDS);
    await hosts.wipe("n1", "n3");
    await hosts.found("new", ["n1", "n3"]);
    await hosts.start("n2");
    for (const id of ["n1", "n3"]) await hosts.ended(id, "n2 has the cluster's data");
    await hosts.refusal(RECOVER);
    await hosts.stop("n2");
    for (const id of ["n1", "n3"]) {
      await assertRejects(() => hosts.start(id), NotAMemberError, RECOVER);
    }

    await hosts.recover(chosen);
    if (chosen !== "n2") {
      await hosts.start("n2");
      await hosts.refusal("wrong_cluster");
    }
    const others = IDS.filter((id) => id !== chosen);
    await hosts.wipe(...others);
    for (const id of others) {
      await hosts.startWith(id, { join: hosts.url(chosen), advertise: hosts.url(id) });
    }
    await hosts.untilVoters(chosen, 3);
    for (const id of IDS) assertEquals(await hosts.keysAt(id), [key]);
  });
}

Deno.test("a restored cluster serves on beside an old member, and is protected in its turn", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.backup();
  await hosts.stop(...IDS);
  await hosts.restore("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await hosts.start("n2");
  await hosts.refusal("wrong_cluster");
  for (const id of ["n1", "n3"]) assertEquals(await hosts.keysAt(id), ["old", "new"]);

  await hosts.restore("n2");
  await hosts.start("n2");
  await hosts.untilVoters("n2", 3);
  await hosts.stop(...IDS);
  await hosts.wipe("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await hosts.start("n2");
  for (const id of ["n1", "n3"]) await hosts.ended(id, "n2 has the cluster's data");
});

Deno.test("neither a node without the secret nor a removed member stops a store", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.stop(...IDS);
  await hosts.wipe("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await using other = new Site();
  await hosts.startWith("n2", {
    ...{ id: "n2", cluster: hosts.list, "secret-file": other.path("secret") },
  });
  await hosts.refusal("bad_proof");
  await hosts.refusal("other_incarnation");
  await hosts.stop("n2");
  await hosts.client("n1").changeMembers({ remove: ["n2"] });
  await hosts.keysAt("n3");
  await hosts.start("n2");
  await hosts.ended("n2", "Keep this directory");
  for (const id of ["n1", "n3"]) assertEquals(await hosts.keysAt(id), ["new"]);
});

Deno.test("two nodes found a cluster while the port of the third is silent, and it comes late", async () => {
  await using hosts = new Hosts();
  {
    using _silent = Deno.listen({ hostname: "127.0.0.1", port: hosts.port("n1") });
    await hosts.found("old", ["n2", "n3"]);
  }
  await hosts.start("n1");
  assertEquals(await hosts.keysAt("n1"), ["old"]);
});
