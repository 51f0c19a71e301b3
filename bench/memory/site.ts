// A cluster of the memory benchmark, and what an operator does with it.

import { existsSync, readdirSync, readlinkSync, statSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { ProcessCluster } from "../../tests/support/harness/processes/process_cluster.ts";
import { MAIN } from "../../tests/support/harness/processes/served_node.ts";
import { until } from "../../tests/support/harness/until.ts";
import { runOrThrow } from "../../tools/run.ts";
import { AppMember, Member, type Settings } from "./member.ts";

const PATIENT = { timeoutMs: 600_000 };

/** Three members, unless `size` says otherwise. */
export class Site extends ProcessCluster<Member> {
  nodes: readonly Member[];
  readonly #newMembers: () => readonly Member[];

  constructor(settings: Settings & { readonly isApp?: boolean; readonly size?: number }) {
    super({ size: settings.size ?? 3 });
    const { founders, founderList } = this.network;
    this.#newMembers = () =>
      founders.map(({ id, url }) => {
        const place = { id, url, founderList, dataDir: this.path(id) };
        return new (settings.isApp ? AppMember : Member)(place, settings);
      });
    this.nodes = this.#newMembers();
  }

  /** Waits until all members vote, and returns the leader. */
  leader(): Promise<Member> {
    return until("a leader of all members", async () => {
      const { client } = this.running[0]!;
      const [{ url }, { members }] = await Promise.all([client.leader(), client.members()]);
      const isGrown = members.filter(({ role }) => role === "voter").length === this.nodes.length;
      return isGrown && this.running.find((node) => node.url === url);
    });
  }

  /** Waits until all members have applied the writes so far. A linearizable read waits for that. */
  async settled(): Promise<void> {
    const reads = Promise.all(this.nodes.map(({ client }) => client.get("any", PATIENT)));
    await this.#until(() => Promise.race([reads.then(() => true), setTimeout(200, false)]));
  }

  /** Waits until each member has completed a scheduled backup after a date. */
  async backedUpSince(dateMs: number): Promise<void> {
    const isBackedUp = ({ backupDir }: Member) =>
      statsIn(backupDir).some(({ name, mtimeMs }) => name.endsWith(".backup") && mtimeMs > dateMs);
    await this.#until(async () => this.nodes.every(isBackedUp) || await setTimeout(200, false));
  }

  /** Returns the size of the largest data directory, with its scratch file. */
  diskBytes(): number {
    const sizeOf = ({ dataDir, pid }: Member) =>
      statsIn(dataDir).reduce((sum, { size }) => sum + size, scratchBytesOf(pid!));
    return Math.max(...this.nodes.map(sizeOf));
  }

  /** Kills all members, starts them again, and waits until they have replayed their logs. */
  async restart(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    for (const node of this.nodes) node.start();
    await this.settled();
  }

  /** Replaces all members with ones that start from a backup. */
  async restore(): Promise<void> {
    const file = this.path("restored.backup");
    await Deno.writeFile(file, await this.nodes[0]!.client.backup(PATIENT));
    for (const node of this.nodes) {
      await node[Symbol.asyncDispose]();
      await Deno.remove(node.dataDir, { recursive: true });
      const place = [
        "--data",
        node.dataDir,
        "--id",
        node.id,
        "--cluster",
        this.network.founderList,
      ];
      await runOrThrow(Deno.execPath(), [
        "run",
        "-qA",
        MAIN,
        "snapshot",
        "restore",
        file,
        ...place,
      ]);
    }
    this.#renewMembers();
    await this.startNodes();
    await this.settled();
  }

  /** Replaces all members with empty ones, and starts those with a value of `--restore`. */
  async restoreBySetting(value: string): Promise<void> {
    for (const node of this.nodes) {
      await node[Symbol.asyncDispose]();
      await Deno.remove(node.dataDir, { recursive: true });
    }
    this.#renewMembers();
    for (const node of this.nodes) node.start(["--restore", value]);
    await this.settled();
  }

  /** A client stays with its store, and a restore creates another. */
  #renewMembers(): void {
    const stray = this.nodes.flatMap((node) => node.stray);
    this.nodes = this.#newMembers();
    this.nodes[0]!.stray = stray;
  }

  /** Repeats a wait until it returns true. Throws if a member ends meanwhile. */
  async #until(wait: () => Promise<boolean>): Promise<void> {
    while (!await wait()) {
      const ended = this.nodes.find(({ hasEnded }) => hasEnded);
      if (ended !== undefined) {
        const { code, said } = await ended.ended();
        throw new Error(`${ended.id} has ended with exit code ${code}: ${said}`);
      }
    }
  }
}

/** Returns the files of a directory that a node is changing. */
function statsIn(directory: string): { name: string; size: number; mtimeMs: number }[] {
  return (existsSync(directory) ? readdirSync(directory) : []).flatMap((name) => {
    const stats = statSync(`${directory}/${name}`, { throwIfNoEntry: false });
    return stats === undefined ? [] : { name, size: stats.size, mtimeMs: stats.mtimeMs };
  });
}

/** Returns the size of a node's scratch file, which has no name in its directory. */
function scratchBytesOf(pid: number): number {
  for (const { name, size } of statsIn(`/proc/${pid}/fd`)) {
    try {
      if (readlinkSync(`/proc/${pid}/fd/${name}`).endsWith("/scratch (deleted)")) return size;
    } catch {
      // The node has closed that descriptor meanwhile.
    }
  }
  return 0;
}
