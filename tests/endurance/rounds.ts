// The rounds of the endurance test: all workloads under faults, then each way in which data pass
// from one process to another.

import { setTimeout as delay } from "node:timers/promises";
import { assertEquals } from "@std/assert";
import { listScheduled } from "@raftkv/server/backup-files";
import {
  type ObservedValuesByKey,
  WriteLedger,
} from "../../sim/nodes/workloads/checkers/ledger.ts";
import { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import { OneCallKindClients } from "../../sim/nodes/workloads/specialists.ts";
import type { User } from "../../sim/nodes/workloads/user.ts";
import {
  compareWithLedger,
  enableAuditAndCreateToken,
  type Scenario,
  type Workload,
} from "../../sim/nodes/workloads/workload.ts";
import { WORKLOADS } from "../../sim/nodes/workloads/workloads.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { realUser, TRANSPORTS } from "../process/real_user.ts";
import { within } from "./deadline.ts";
import { drive } from "./drive.ts";
import { drawVictims, FAULTS } from "./faults.ts";
import type { Journal } from "./journal.ts";
import type { ProcessContext } from "./site/installation.ts";
import type { EnduranceCluster } from "./site/endurance_cluster.ts";
import { BUILT_IN_DENO_KV } from "./workloads/built_in_deno_kv.ts";
import { COMMAND_LINE } from "./workloads/command_line.ts";
import { ETCD } from "./workloads/etcd.ts";
import { UPKEEP } from "./workloads/upkeep.ts";

/** Round n injects each fault n times, up to this many: the first round is the short one. */
const PASSES_MAX = 3;
/** The time without a fault before each fault, for each pass of the round. */
const CALM_MS = 3_500;
const WAIT_MS_MAX = 60_000;
const STAGE_MS_MAX = 300_000;

/** The workloads of the simulator, and those that need real programs or a cluster of three. */
const ALL_WORKLOADS: Readonly<Record<string, Workload<ProcessContext>>> = {
  ...WORKLOADS,
  "Deno.openKv": BUILT_IN_DENO_KV,
  "etcd": ETCD,
  "command line": COMMAND_LINE,
  "upkeep": UPKEEP,
};

/** The protocols of a workload's users, in turn. The first three cover all transports. */
const PROTOCOLS = ["native", "native", "native", "plain", "plain", "denoKv"] as const;

type Running = Workload<ProcessContext> & { readonly name: string; readonly scenario: Scenario };

/** The rounds of one run, on one store. */
export class Rounds {
  readonly #site: EnduranceCluster;
  readonly #journal: Journal;
  readonly #draw: RandomDataSource;
  readonly #ledger = new WriteLedger(Date.now);
  readonly #workloads: readonly Running[];
  #token = "";
  #specialists: OneCallKindClients<User> | undefined;

  constructor(
    site: EnduranceCluster,
    { seed, journal, messages }: {
      readonly seed: number;
      readonly journal: Journal;
      readonly messages: number;
    },
  ) {
    this.#site = site;
    this.#journal = journal;
    this.#draw = new RandomDataSource(seed);
    const { installation } = site;
    const certify = (name: string) => installation.certify(name);
    const context = { ledger: this.#ledger, installation, certify, messages };
    this.#workloads = Object.entries(ALL_WORKLOADS)
      .map(([name, workload]) => ({ name, ...workload, scenario: workload.create(context) }));
  }

  /** Whether a workload needs another round. */
  get isUnfinished(): boolean {
    return this.#workloads.some((each) => each.scenario.isUnfinished?.());
  }

  /** Starts the cluster, and the programs that live through all rounds. */
  async start(): Promise<void> {
    await this.#site.disturb(() => this.#site.members.forEach((node) => node.start()));
    const { urls, installation: { ca } } = this.#site;
    await using root = this.#root(urls);
    const token = this.#token = await enableAuditAndCreateToken(root);
    const draw = this.#draw.fork();
    this.#specialists = new OneCallKindClients(
      () =>
        realUser({
          draw,
          ca,
          token,
          endpoints: [draw.pick(urls)],
          transport: draw.pick(TRANSPORTS),
        }),
      (error) => this.#journal.fail("specialists", error),
    );
  }

  /** Runs one round; the first has the number 1. */
  async run(round: number): Promise<void> {
    const ending = new AbortController();
    const load = Promise.all(this.#workloads.map((each) => this.#load(each, ending.signal)));
    await this.#injectFaults(Math.min(round, PASSES_MAX)).finally(() => ending.abort());
    for (const summary of await load) this.#journal.note(`  ${summary}`);
    await this.#stage("snapshot", () => this.#snapshot());
    await this.#stage("restart of all", () => this.#restart());
    await this.#stage("new member", () => this.#replaceFollower());
    await this.#stage("programs with one kind of call", () => this.#probeSpecialists());
    await this.#stage("backup restored elsewhere", () => this.#restore(round));
    this.#journal.check("memory", () => this.#site.memory.check());
  }

  /** Runs the users of a workload; returns a line that counts their steps. */
  async #load(workload: Running, ending: AbortSignal): Promise<string> {
    const { urls, relayUrls, installation: { ca, rootToken } } = this.#site;
    const counts = new Map<string, number>();
    const transports = this.#draw.shuffle(TRANSPORTS);
    await Promise.all(Array.from({ length: workload.users }, async (_, index) => {
      const draw = this.#draw.fork();
      const transport = transports[index % transports.length] ?? "WebSocket";
      // A user of one node makes followers forward, and an impatient one meets unknown outcomes.
      const endpoints = draw.pick([urls, relayUrls, [draw.pick(urls)]]);
      await using user = realUser({
        draw,
        transport,
        ca,
        endpoints,
        discover: endpoints.length > 1,
        protocol: PROTOCOLS[index % PROTOCOLS.length]!,
        timeoutMs: draw.pick([2_000, 10_000]),
        token: workload.isRoot ? rootToken : this.#token,
      });
      await drive(() => workload.scenario.step(user), {
        ending,
        waitMsMax: WAIT_MS_MAX,
        pauseMs: () => draw.between(0, 2 * workload.pauseMs),
        onStep: (result) => counts.set(result, (counts.get(result) ?? 0) + 1),
      }).catch((error) => this.#journal.fail(`${workload.name} over ${transport}`, error));
    }));
    const steps = [...counts].map(([result, n]) => `${n} ${result}`);
    return `${workload.name}: ${steps.concat(workload.scenario.summary?.() ?? []).join(", ")}`;
  }

  async #injectFaults(passes: number): Promise<void> {
    const [site, draw] = [this.#site, this.#draw];
    const faults = Array.from({ length: passes }, () => Object.entries(FAULTS)).flat();
    for (const [name, fault] of draw.shuffle(faults)) {
      await delay(passes * CALM_MS);
      const victims = await drawVictims(site, draw);
      this.#journal.note(`${name}: ${victims.map(({ id }) => id).join(", ")}`);
      await site.disturb(() => fault(victims, { site, draw }));
    }
  }

  async #stage(name: string, work: () => Promise<void>): Promise<void> {
    this.#journal.note(name);
    await within(STAGE_MS_MAX, work(), { detail: () => name });
  }

  async #snapshot(): Promise<void> {
    await this.#site.installation.operate(["snapshot", "take"], this.#site.urls);
    for (const node of this.#site.members) await this.#compare(node);
  }

  async #restart(): Promise<void> {
    const { members } = this.#site;
    const isGraceful = this.#draw.chance(0.5);
    await this.#site.disturb(async () => {
      await Promise.all(members.map(async (node) => {
        if (isGraceful) assertEquals((await node.stop()).code, 0, `Exit code of ${node.id}`);
        else await node.kill();
      }));
      for (const node of members) node.start();
    });
    // No request has outlived the restart, and a new leader has committed: all outcomes are final.
    for (const node of members) this.#ledger.settle(await this.#compare(node));
  }

  async #replaceFollower(): Promise<void> {
    const { node: leader } = await this.#site.leader();
    const old = this.#draw.pick(this.#site.members.filter((node) => node !== leader));
    await this.#compare(await this.#site.replace(old));
  }

  async #probeSpecialists(): Promise<void> {
    await using root = this.#root(this.#site.urls);
    await this.#specialists!.probe(root);
  }

  #root(endpoints: readonly string[]): User {
    const { ca, rootToken: token } = this.#site.installation;
    const draw = this.#draw.fork();
    return realUser({ draw, ca, token, endpoints, discover: false, transport: "HTTP/1.1" });
  }

  async #restore(round: number): Promise<void> {
    const { installation, urls } = this.#site;
    const backup = `${installation.directory}/store.backup`;
    if (round % 2 === 1) await Deno.copyFile(await this.#nextScheduledBackup(), backup);
    else await installation.operate(["snapshot", "save", backup], [this.#draw.pick(urls)]);
    const node = await this.#site.restore(backup);
    await this.#compare(node);
    await this.#site.discard(node);
    await Deno.remove(backup);
  }

  /** Waits for a scheduled backup that has all writes so far, and returns its path. */
  async #nextScheduledBackup(): Promise<string> {
    const { client } = (await this.#site.leader()).node;
    const { clusterId } = await client.status();
    const { revision } = await client.listPage({ limit: 1 });
    return await until("a scheduled backup", async () => {
      const listed = await listScheduled(this.#site.installation.backups);
      const newest = listed.findLast((backup) => backup.clusterId === clusterId);
      return newest !== undefined && newest.revision >= revision && newest.path;
    });
  }

  /** Compares the state of one node with all that was acknowledged. */
  async #compare({ id, url }: ServedNode): Promise<ObservedValuesByKey> {
    await using user = this.#root([url]);
    const contents = await compareWithLedger(user.kv, this.#ledger).catch((cause) => {
      throw new Error(`Cannot confirm the contents of ${id}: ${cause.message}`, { cause });
    });
    for (const { name, scenario } of this.#workloads) {
      await scenario.verify?.(user).catch((error) => this.#journal.fail(`${name} at ${id}`, error));
    }
    this.#journal.note(`  ${id} has ${contents.size} keys as acknowledged`);
    return contents;
  }
}
