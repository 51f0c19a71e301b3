// The cluster of docs/deployment.md, with names for its hosts and a gauge in each node.

import { assert } from "@std/assert";
import type { Client } from "@raftkv/client";
import { V8_FLAGS } from "../../cli/program.ts";
import { until } from "../support/harness/until.ts";
import { ManualCluster } from "../deploy/drills/manual_cluster.ts";
import { HOSTS, logOf, operate } from "../deploy/hosts.ts";
import type { Installation } from "../deploy/installation.ts";
import { shell } from "../deploy/namespaces.ts";
import { GAUGE_FLAGS, type Resources, resourcesOf, SHARED } from "./resources.ts";

/** The number of a host, as in the manual. */
export type Host = 1 | 2 | 3;

/** All hosts. */
export const ALL: readonly Host[] = [1, 2, 3];

/** The URLs of the nodes. */
export const URLS: readonly string[] = ALL.map((host) => `https://n${host}.test:8001`);

/** The flags with which Deno runs a program beside the gauge. */
export const DENO_FLAGS = [
  `--preload=${SHARED}/gauge.mjs`,
  `--v8-flags=${V8_FLAGS},${GAUGE_FLAGS}`,
];

/** The smallest memory of the manual. History, log and backups reach their limits within seconds. */
const SETTINGS = `
RAFTKV_MEMORY_BYTES=512MiB
RAFTKV_HISTORY_REVISIONS_MAX=200
RAFTKV_SNAPSHOT_LOG_BYTES_MIN=32768
RAFTKV_BACKUP_INTERVAL_MS=2s
RAFTKV_BACKUP_KEEP=2`;

/** Three installed hosts and their operator. */
export class Deployment {
  readonly root: Client;
  /** The directory with the certificates. */
  readonly pki: string;
  /** The hosts whose nodes run. */
  readonly running = new Set(ALL);
  readonly #http: Deno.HttpClient;

  private constructor(checkout: string) {
    this.root = new ManualCluster(checkout).root();
    this.pki = `${checkout}/../raftkv-admin/pki`;
    this.#http = Deno.createHttpClient({ caCerts: [this.read("ca.crt")], poolMaxIdlePerHost: 0 });
  }

  /** Follows the manual up to the start of the nodes. */
  static async install({ checkout, blocks }: Installation): Promise<Deployment> {
    const script = `${checkout}/deploy/raftkv`;
    const flags = [...DENO_FLAGS, `--preload=${SHARED}/slow_syncs.mjs`];
    const gauged = Deno.readTextFileSync(script).replace(/--v8-flags=\S+/, flags.join(" "));
    Deno.writeTextFileSync(script, gauged);
    const count = blocks.findIndex((block) => block.includes("systemctl enable")) + 1;
    await operate(
      blocks.slice(0, count).join("\n")
        .replaceAll(/n(\d)=https:\/\/10\.0\.0\.\d/g, "n$1=https://n$1.test")
        .replace("RAFTKV_HEAL=on", `$&${SETTINGS}`),
    );
    return new Deployment(checkout);
  }

  /** Returns a file of the operator's credentials. */
  read(name: string): string {
    return Deno.readTextFileSync(`${this.pki}/${name}`).trim();
  }

  /** Runs lines on a host. */
  on(host: Host, lines: string): Promise<string> {
    return shell(`/run/bin/ssh root@${HOSTS[host - 1]} '${lines}'`);
  }

  /** Replaces a file in a host's `/etc/raftkv`. */
  async send(host: Host, name: string, text: string): Promise<void> {
    await operate(`send ${host} ${name} <<'END'\n${text}\nEND`);
  }

  async kill(host: Host): Promise<void> {
    this.#halt(host, "SIGKILL");
    await this.on(host, "flock /var/log/lock true");
  }

  freeze(host: Host): void {
    this.#halt(host, "SIGSTOP");
  }

  /** Delays each sync of these nodes. With an infinite delay, their disks hang. */
  delaySyncs(hosts: readonly Host[], delayMs: number): void {
    for (const host of hosts) {
      Deno.writeTextFileSync(`${SHARED}/${this.#pidOf(host)}.delay`, `${delayMs}`);
    }
  }

  /** Starts or wakes a node, and waits until it listens. */
  async start(host: Host): Promise<void> {
    await this.on(host, "systemctl start raftkv && kill -CONT $(cat /var/log/pid)");
    await until(`n${host} to live`, () => this.passes(host, "livez"));
    this.running.add(host);
  }

  /** Whether a node passes a probe without TLS. */
  async passes(host: Host, probe: "livez" | "readyz"): Promise<boolean> {
    const response = await fetch(`http://${HOSTS[host - 1]}:8001/${probe}`, { client: this.#http });
    await response.text();
    return response.ok;
  }

  /** Returns the metrics of a node, by a new connection. */
  async scrape(host: Host): Promise<string> {
    const headers = { authorization: `Bearer ${this.read("root.token")}` };
    const url = `https://${HOSTS[host - 1]}:8001/metrics`;
    const response = await fetch(url, { client: this.#http, headers });
    const text = await response.text();
    assert(response.ok, text);
    return text;
  }

  log(host: Host): string {
    return logOf(HOSTS[host - 1]!);
  }

  /** Counts the resources of a node. Its disk has data and backups. */
  async resourcesOf(host: Host): Promise<Resources> {
    const counted = await resourcesOf(this.#pidOf(host));
    const lines = this.log(host).split("\n").filter((line) => !line.includes("saved a backup"));
    // A file may vanish while it is counted.
    const used = async (flags: string) =>
      parseInt(await this.on(host, `du -s ${flags} /var/lib 2>/dev/null || true`));
    // A segment of the log grows up to a fixed size, so segments count only as files.
    const [diskBytes, files] = await Promise.all([used('-b --exclude="*.wal"'), used("--inodes")]);
    return { ...counted, logLines: lines.length, diskBytes, files };
  }

  #halt(host: Host, signal: Deno.Signal): void {
    this.running.delete(host);
    Deno.kill(this.#pidOf(host), signal);
  }

  #pidOf(host: Host): number {
    const first = Deno.readTextFileSync(`/run/hosts/${HOSTS[host - 1]}`);
    return Number(Deno.readTextFileSync(`/proc/${first}/root/var/log/pid`));
  }
}
