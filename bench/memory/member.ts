// The processes whose memory the benchmark measures: nodes of `raftkv serve`, and copies of the example app.

import type { ConnectedClient } from "@raftkv/client";
import { variableOf } from "@raftkv/server";
import { V8_FLAGS } from "../../cli/program.ts";
import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { electionTimeout } from "../../tests/support/harness/processes/cluster.ts";
import { ServedNode } from "../../tests/support/harness/processes/served_node.ts";

/** The settings of all members of a cluster. Each is left at its default if not given. */
export interface Settings {
  readonly memoryMiB?: number;
  readonly quotaMiB?: number;
  /** The interval of scheduled backups; without it there are none. */
  readonly backupIntervalMs?: number;
}

/** The identity of a member, and the places of all. */
export interface Place {
  readonly id: string;
  readonly url: string;
  readonly dataDir: string;
  /** The members as `--cluster` lists them. */
  readonly founderList: string;
}

const TOKEN = "a-token-for-the-memory-benchmark-only";

/** A node of `raftkv serve`. */
export class Member extends ServedNode {
  declare readonly client: ConnectedClient;
  readonly backupDir: string;

  constructor(place: Place, settings: Settings, credentials?: { readonly token: string }) {
    const backupDir = `${place.dataDir}-backups`;
    const flags = Object.entries(valuesOf(settings, backupDir))
      .map(([name, value]) => `--${name}=${value}`);
    super({
      ...place,
      origin: ["--id", place.id, "--cluster", place.founderList],
      // A busy machine must not move the load to another leader.
      flags: [...electionTimeout(4_000), ...flags],
      runtimeFlags: ["--allow-all"],
      credentials,
    });
    this.backupDir = backupDir;
  }

  /** Whether it has installed a snapshot of the leader since its start. */
  get hasInstalledSnapshot(): boolean {
    return this.heard.some(({ report }) => report.event === "snapshot_installed");
  }
}

/** A copy of `examples/replicated_app`. The first one bootstraps the store, and the others join it. */
export class AppMember extends Member {
  /** The URL of the guestbook. */
  readonly appUrl: string;
  readonly #env: Readonly<Record<string, string>>;
  #hasInstalledSnapshot = false;

  constructor(place: Place, settings: Settings, { port, join }: { port: number; join: string }) {
    super(place, settings, { token: TOKEN });
    this.appUrl = `http://127.0.0.1:${port}`;
    const variables = Object.entries(valuesOf(settings, this.backupDir))
      .map(([name, value]) => [variableOf(name), value]);
    this.#env = {
      ...Object.fromEntries(variables),
      PORT: `${port}`,
      RAFTKV_DATA: place.dataDir,
      RAFTKV_LISTEN: new URL(place.url).host,
      RAFTKV_JOIN: join,
      RAFTKV_SECRET: `${TOKEN}-secret`,
      RAFTKV_ROOT_TOKEN: TOKEN,
    };
  }

  override get hasInstalledSnapshot(): boolean {
    return this.#hasInstalledSnapshot;
  }

  override start(): void {
    const main = `${CHECKOUT}examples/replicated_app/main.ts`;
    this.spawn(Deno.execPath(), ["run", "-qA", `--v8-flags=${V8_FLAGS}`, main], {
      env: this.#env,
      onLine: (line) => this.#hasInstalledSnapshot ||= line.includes("installed a snapshot"),
    });
  }
}

/** Returns the values of the settings by the names of their flags. */
function valuesOf(
  { memoryMiB, quotaMiB, backupIntervalMs }: Settings,
  backupDir: string,
): Record<string, string> {
  return {
    ...memoryMiB && { "memory-bytes": `${memoryMiB}MiB` },
    ...quotaMiB && { "quota-bytes": `${quotaMiB}MiB` },
    ...backupIntervalMs && { "backup-dir": backupDir, "backup-interval-ms": `${backupIntervalMs}` },
  };
}
