// The processes whose memory the benchmark measures: nodes of `raftkv serve`, and apps that embed a node.

import type { ConnectedClient } from "@raftkv/client";
import { electionTimeout } from "../../tests/support/harness/processes/cluster.ts";
import { ServedNode } from "../../tests/support/harness/processes/served_node.ts";

/** The settings of all members of a cluster. Each is left at its default if not given. */
export interface Settings {
  readonly memoryMiB?: number;
  readonly quotaMiB?: number;
  /** The interval of scheduled backups; without it there are none. */
  readonly backupIntervalMs?: number;
  /** Whether the election timeouts are the default ones. Otherwise they keep the leader in place. */
  readonly hasDefaultTiming?: boolean;
  /** Further settings, by the names of their flags. */
  readonly further?: Readonly<Record<string, string>>;
  /** The token of the benchmark's clients, if the members ask for one. */
  readonly token?: string;
}

/** The identity of a member, and the places of all. */
export interface Place {
  readonly id: string;
  readonly url: string;
  readonly dataDir: string;
  /** The members as `--cluster` lists them. */
  readonly founderList: string;
}

/** A node of `raftkv serve`. */
export class Member extends ServedNode {
  declare readonly client: ConnectedClient;
  readonly backupDir: string;

  constructor(place: Place, settings: Settings) {
    const backupDir = `${place.dataDir}-backups`;
    const flags = Object.entries(valuesOf(settings, backupDir))
      .map(([name, value]) => `--${name}=${value}`);
    super({
      ...place,
      origin: ["--id", place.id, "--cluster", place.founderList],
      flags: [...settings.hasDefaultTiming ? [] : electionTimeout(4_000), ...flags],
      runtimeFlags: ["--allow-all"],
      credentials: settings.token === undefined ? undefined : { token: settings.token },
    });
    this.backupDir = backupDir;
  }

  /** Whether it has installed a snapshot of the leader since its start. */
  get hasInstalledSnapshot(): boolean {
    return this.heard.some(({ report }) => report.event === "snapshot_installed");
  }
}

/** An app that embeds a node, and runs without V8 flags. */
export class AppMember extends Member {
  readonly #args: readonly string[];
  #hasInstalledSnapshot = false;

  constructor(place: Place, { memoryMiB = 0, ...settings }: Settings) {
    super(place, settings);
    const options = {
      id: place.id,
      directory: place.dataDir,
      listen: new URL(place.url).host,
      members: Object.fromEntries(place.founderList.split(",").map((each) => each.split("="))),
      settings: valuesOf(settings, this.backupDir),
    };
    this.#args = [JSON.stringify(options), `${memoryMiB * 2 ** 20}`];
  }

  override get hasInstalledSnapshot(): boolean {
    return this.#hasInstalledSnapshot;
  }

  override start(): void {
    const main = new URL("./app.ts", import.meta.url).href;
    this.spawn(Deno.execPath(), ["run", "-qA", main, ...this.#args], {
      onLine: (line) => this.#hasInstalledSnapshot ||= line === "snapshot_installed",
    });
  }
}

/** Returns the values of the settings by the names of their flags. */
function valuesOf(
  { memoryMiB, quotaMiB, backupIntervalMs, further }: Settings,
  backupDir: string,
): Record<string, string> {
  return {
    ...memoryMiB && { "memory-bytes": `${memoryMiB}MiB` },
    ...quotaMiB && { "quota-bytes": `${quotaMiB}MiB` },
    ...backupIntervalMs && { "backup-dir": backupDir, "backup-interval-ms": `${backupIntervalMs}` },
    ...further,
  };
}
