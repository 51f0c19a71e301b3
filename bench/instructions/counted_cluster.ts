// A cluster with TLS and tokens, of which one node runs under callgrind.

import { electionTimeout } from "../../tests/support/harness/processes/cluster.ts";
import { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";
import type { Place } from "../../tests/support/harness/processes/network.ts";
import { NodeProcess } from "../../tests/support/harness/processes/node_process.ts";
import { ProcessCluster } from "../../tests/support/harness/processes/process_cluster.ts";
import type { Program } from "../../tests/support/harness/program.ts";
import { until } from "../../tests/support/harness/until.ts";
import { runOrThrow } from "../../tools/run.ts";
import { HttpClient } from "../compare/http_client.ts";
import { createToken } from "../compare/raftkv_system.ts";
import { Callgrind, callgrindFlags } from "./callgrind.ts";

/** The members of a cluster, and the role of the counted one. */
export interface CountedSetup {
  readonly name: string;
  readonly size: number;
  readonly leaderId: string;
  readonly countedId: string;
  /** A member that is down during the loads. */
  readonly absentId?: string;
}

/** All setups. */
export const COUNTED_SETUPS: readonly CountedSetup[] = [
  { name: "single", size: 1, leaderId: "n1", countedId: "n1" },
  // The node with the middle id dials one peer and accepts the other.
  { name: "leader", size: 3, leaderId: "n2", countedId: "n2" },
  // Beside a fast follower, the slow one would fall behind and get its entries in batches of any size.
  // It has the highest id, or it would keep dialing the absent one.
  { name: "follower", size: 3, leaderId: "n1", countedId: "n3", absentId: "n2" },
];

/** V8 compiles and collects at the same points of each run, and without its top tier, which settles late. */
const V8_FLAGS = [
  "--single-threaded",
  "--no-turbofan",
  "--random-seed=1",
  "--min-semi-space-size=8",
  "--max-semi-space-size=8",
  // A full collection would spoil its round, and stall the node until its links break.
  "--no-memory-reducer",
  "--initial-old-space-size=512",
];

/** Heartbeats are rare, since their number in a round depends on the speed of the machine. */
const HEARTBEAT_MS = 2_500;
/** Only the intended leader campaigns. Its timeout outlasts the pauses of a node under callgrind. */
const ELECTION_TIMEOUT_MS = { leader: 30_000, follower: 240_000 };
const START_MS_MAX = 300_000;

/** The nodes of one setup and one build. */
export class CountedCluster extends ProcessCluster<CommandNode> {
  readonly nodes: readonly CommandNode[];
  /** The client with the root token. */
  readonly #admin: HttpClient;
  readonly #setup: CountedSetup;
  readonly #runArgs: readonly string[];
  readonly #prefix = this.path("callgrind");

  constructor(setup: CountedSetup, bundle: string) {
    super({ size: setup.size, hasTls: true });
    this.#setup = setup;
    this.#runArgs = ["run", "-qA", "--no-config", `--v8-flags=${V8_FLAGS.join()}`, bundle];
    const site = this.owned.use(new InProcessCluster());
    this.#admin = this.owned.use(new HttpClient(site.read("ca.crt")));
    this.#admin.token = site.root;
    this.nodes = this.network.founders.map((place) =>
      new CommandNode(place, this.#commandOf(place, site))
    );
  }

  /** Prepares the cluster for the loads, and returns their token. */
  async prepare(): Promise<string> {
    const { leaderId, absentId } = this.#setup;
    // The first token needs all members.
    const token = await until("a token", () => createToken(this.#admin, this.#node(leaderId).url));
    if (absentId !== undefined) await this.#node(absentId).kill();
    return token;
  }

  /** Turns on the counters of the counted node, and returns them. */
  async instrument(): Promise<Callgrind> {
    const callgrind = new Callgrind(this.#node(this.#setup.countedId).pid!, this.#prefix);
    await callgrind.instrument();
    return callgrind;
  }

  async leader(): Promise<CommandNode> {
    const hasEnded = () => this.nodes.some((node) => node.hasEnded);
    await until("a leader", async () => hasEnded() || await this.term(), {
      waitMsMax: START_MS_MAX,
    });
    if (hasEnded()) throw new Error("Cannot start the cluster: A node has ended");
    return this.#node(this.#setup.leaderId);
  }

  /**
   * Returns the highest term of the nodes.
   *
   * @throws unless all follow the leader of the setup
   */
  async term(): Promise<number> {
    const terms: number[] = [];
    // The counted node is asked last, so that polling does not train its compiler.
    const counted = this.#node(this.#setup.countedId);
    for (const { url } of [...this.running.filter((node) => node !== counted), counted]) {
      const { id, term } = JSON.parse(await this.#admin.call(`${url}/cluster/leader`));
      if (id !== this.#setup.leaderId) throw new Error(`Cannot count: The leader is now ${id}`);
      terms.push(term);
    }
    return Math.max(...terms);
  }

  protected override async startNodes(): Promise<void> {
    // Deno caches its analysis of the bundle here, at full speed.
    await runOrThrow(Deno.execPath(), [...this.#runArgs, "--version"]);
    await super.startNodes();
  }

  #node(id: string): CommandNode {
    return this.nodes.find((node) => node.id === id)!;
  }

  #commandOf({ id, url }: Place, site: InProcessCluster): string[] {
    const { countedId, leaderId } = this.#setup;
    const flags = {
      ...site.tls,
      ...site.closed,
      id,
      listen: new URL(url).host,
      data: this.path(id),
      cluster: this.network.founderList,
      "secret-file": site.path("secret"),
      "heartbeat-ms": HEARTBEAT_MS,
    };
    return [
      ...id === countedId ? ["valgrind", ...callgrindFlags(this.#prefix)] : [],
      ...[Deno.execPath(), ...this.#runArgs, "serve", "--supervised"],
      ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      ...electionTimeout(ELECTION_TIMEOUT_MS[id === leaderId ? "leader" : "follower"]),
    ];
  }
}

class CommandNode extends NodeProcess {
  readonly #command: readonly string[];

  constructor(place: Place, command: readonly string[]) {
    super(place);
    this.#command = command;
  }

  start(): void {
    this.spawn(this.#command[0]!, this.#command.slice(1));
  }

  protected override onEnded({ stderr }: Program): void {
    if (stderr !== "") console.error(`${this.id}: ${stderr.trimEnd()}`);
  }
}
