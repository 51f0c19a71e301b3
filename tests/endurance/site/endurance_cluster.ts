// The cluster of a run: three processes that reach each other through relays. It passes their logs,
// elections and memory to the checkers.

import { setTimeout as delay } from "node:timers/promises";
import { assert } from "@std/assert";
import { parseReport } from "../../../cli/commands/cluster/node_report.ts";
import { Network, type NodeAddresses, routeOf } from "../../support/harness/processes/network.ts";
import type { ServedNode } from "../../support/harness/processes/served_node.ts";
import { until } from "../../support/harness/until.ts";
import type { Journal } from "../journal.ts";
import { ElectionChecker } from "../checkers/election_checker.ts";
import { isAlarming } from "../checkers/log_checker.ts";
import { MemoryChecker } from "../checkers/memory_checker.ts";
import type { Installation } from "./installation.ts";
import type { RelayOrder, Slowness } from "./relay_worker.ts";

/** The longest default election timeout: a timer that a fault has let run may still fire. */
const AFTERMATH_MS = 2_000;
const SAMPLE_EVERY_MS = 1_000;

/** The nodes of a run. */
export class EnduranceCluster implements AsyncDisposable {
  readonly installation: Installation;
  readonly memory = new MemoryChecker();
  readonly #elections = new ElectionChecker();
  readonly #journal: Journal;
  readonly #network = new Network({ hasTls: true, hasRelays: true });
  readonly #relays = new Worker(new URL("./relay_worker.ts", import.meta.url), { type: "module" });
  readonly #sampler = setInterval(() => this.#sample(), SAMPLE_EVERY_MS);
  /** The nodes that must neither end by themselves nor log an error. */
  readonly #checked = new Set<ServedNode>();
  readonly #all: ServedNode[] = [];
  readonly #crash = Promise.withResolvers<void>();
  #members: readonly ServedNode[];
  #lastId = 0;

  constructor(installation: Installation, journal: Journal) {
    this.installation = installation;
    this.#journal = journal;
    const { founders, founderList } = this.#network;
    this.#members = founders.map((place) =>
      this.#member(place, ["--id", place.id, "--cluster", founderList])
    );
  }

  get members(): readonly ServedNode[] {
    return this.#members;
  }

  /** The URLs at which the members listen. */
  get urls(): readonly string[] {
    return this.#members.map(({ url }) => url);
  }

  /** The URLs that the members advertise. */
  get relayUrls(): readonly string[] {
    return this.#members.map((node) => this.#network.placeOf(node).peerUrl);
  }

  /** Resolves when a node has ended by itself. */
  get crashed(): Promise<void> {
    return this.#crash.promise;
  }

  /** Waits until every member serves reads and all name one leader. */
  leader(): Promise<{ readonly node: ServedNode; readonly term: number }> {
    return until("all members to serve under one leader", async () => {
      const [first, ...others] = await Promise.all(this.#members.map(async ({ client }) => {
        await client.get("probe");
        return await client.leader();
      }));
      const node = this.#members.find(({ id }) => id === first?.id);
      const term = first?.term ?? 0;
      return node !== undefined && others.every((each) => each.term === term) && { node, term };
    });
  }

  /** Runs a fault, and waits for the recovery. Elections are allowed only meanwhile. */
  disturb(fault: () => void | Promise<void>): Promise<void> {
    return this.#elections.excuse(async () => {
      await fault();
      await this.leader();
      await delay(AFTERMATH_MS);
      const { node, term } = await this.leader();
      this.#journal.note(`  ${node.id} leads in term ${term}; ${this.memory}`);
      return term;
    });
  }

  /** Sets the speed of all connections that were made to a node's advertised URL. */
  throttle(node: ServedNode, slowness: Slowness | null): void {
    const order: RelayOrder = { route: routeOf(this.#network.placeOf(node)), slowness };
    this.#relays.postMessage(order);
  }

  /** Replaces a member by a node with an empty directory, which it returns. */
  async replace(old: ServedNode): Promise<ServedNode> {
    const place = this.#network.vacantPlace(this.#members);
    const node = this.#member(place, ["--join", this.relayUrls.join(","), "--replaces", old.id]);
    this.#checked.delete(old);
    node.start();
    await node.report("its vote", ({ event }) => event === "votes");
    await node.status();
    await old.expelled();
    this.#members = this.#members.map((each) => each === old ? node : each);
    await this.discard(old);
    return node;
  }

  /** Kills a member, deletes its data, and waits until it votes again under a new id. */
  async heal(node: ServedNode): Promise<void> {
    await node.kill();
    await Deno.remove(node.dataDir, { recursive: true });
    node.start();
    await node.report("its vote", ({ event }) => event === "votes");
    await node.status();
    this.#journal.note(`  ${node.id} has healed`);
  }

  /** Starts a new cluster of one node from a backup. */
  async restore(backup: string): Promise<ServedNode> {
    const url = this.#network.reserveUrl();
    const origin = ["--id", "restored", "--cluster", `restored=${url}`];
    const node = this.#node("restored", { url, origin });
    const args = ["snapshot", "restore", backup, "--data", node.dataDir, ...origin];
    await this.installation.operate(args, [url]);
    node.start();
    await node.report("a leader", ({ event }) => event === "leader_elected");
    return node;
  }

  /** Ends a node that is no member, and deletes its data. */
  async discard(node: ServedNode): Promise<void> {
    await this.#end(node);
    await Deno.remove(node.dataDir, { recursive: true });
  }

  /** Ends all processes, and leaves their files. */
  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sampler);
    await Promise.all(this.#all.map((node) => this.#end(node)));
    this.#relays.terminate();
    this.#network[Symbol.dispose]();
  }

  #member({ url, peerUrl }: NodeAddresses, flags: readonly string[]): ServedNode {
    const origin = [...flags, "--advertise", peerUrl, "--heal", "on"];
    const node = this.#node(`n${++this.#lastId}`, { url, origin });
    this.throttle(node, null);
    return node;
  }

  #node(name: string, plan: { url: string; origin: readonly string[] }): ServedNode {
    const onLine = (line: string) => this.#onLine(node, line);
    const node: ServedNode = this.installation.node(name, { ...plan, onLine });
    this.#all.push(node);
    this.#checked.add(node);
    return node;
  }

  #onLine(node: ServedNode, line: string): void {
    if (this.#checked.has(node) && isAlarming(line)) this.#journal.fail(`log of ${node.id}`, line);
    const report = parseReport(line);
    if (report?.event !== "leader_elected" || !this.#members.includes(node)) return;
    this.#journal.check("elections", () => this.#elections.onLeader(report.term));
  }

  #sample(): void {
    for (const node of this.#checked) {
      if (node.hasEnded) {
        this.#journal.fail(`process of ${node.id}`, "It ended by itself");
        this.#crash.resolve();
      } else if (node.isRunning) {
        this.#measure(node).catch(() => {/* The node is starting, or was just killed. */});
      }
    }
  }

  async #measure(node: ServedNode): Promise<void> {
    this.memory.onResident(await residentBytesOf(node, this.installation.rootToken));
    if (node !== this.#members[0]) return;
    // A checkout without quotas reports no size.
    this.memory.onStore((await node.client.status()).memory?.usedBytes ?? Infinity);
  }

  async #end(node: ServedNode): Promise<void> {
    this.#checked.delete(node);
    await node[Symbol.asyncDispose]();
    if (node.stray.length > 0) this.#journal.fail(`output of ${node.id}`, node.stray.join("\n"));
  }
}

/** Returns the peak so far where the kernel keeps it, else what the node reports now. */
async function residentBytesOf({ pid, url }: ServedNode, token: string): Promise<number> {
  if (Deno.build.os === "linux") {
    return 1_024 * numberIn(await Deno.readTextFile(`/proc/${pid}/status`), /^VmHWM:\s+(\d+)/m);
  }
  const metrics = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } });
  return numberIn(await metrics.text(), /^process_resident_memory_bytes (\d+)/m);
}

function numberIn(text: string, pattern: RegExp): number {
  const match = pattern.exec(text);
  assert(match !== null);
  return Number(match[1]);
}
