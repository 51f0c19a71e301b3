// A store of one node that backs up to a directory or a bucket, and the commands that read those.

import { assertEquals } from "@std/assert";
import { readdirSync } from "node:fs";
import { FakeS3 } from "../../../support/fake_s3.ts";
import { type Flags, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { type Given, raftkv, type Ran } from "../../fake_surroundings.ts";

/** A row of `snapshot list`. */
export interface Moments {
  readonly store: string;
  readonly from: string;
  readonly to: string;
  readonly revision: number;
}

/** Returns the paths of all files and folders in a directory, relative to it. */
export function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" }).sort();
}

/** Returns a moment after all that has happened, and before all that will. */
export async function momentBetween(): Promise<string> {
  // The timestamps of entries are rounded, and come from a clock of their own.
  const timeMs = Date.now() + 10;
  await until("the moment to pass", () => Date.now() > timeMs + 10);
  return new Date(timeMs).toISOString();
}

/** The node uploads the rest of its log when it stops, so tests need not wait for that. */
export class BackedUpStore implements AsyncDisposable {
  readonly s3 = new FakeS3();
  readonly site = new InProcessCluster({ security: "none" });
  /** The argument that names the target. */
  readonly target: string;
  readonly #flags: Flags;

  constructor(kind: "directory" | "bucket") {
    const { options } = this.s3;
    const { files } = this.site;
    this.target = kind === "bucket" ? options.backupUrl : this.site.path("backups");
    this.#flags = kind === "directory" ? { "backup-dir": this.target } : {
      "backup-url": this.target,
      "backup-endpoint": options.backupEndpoint,
      "backup-key-file": files.write("key", options.backupKey),
      "backup-access-key-id-file": files.write("id", options.backupAccessKeyId),
      "backup-secret-access-key-file": files.write("secret", options.backupSecretAccessKey),
    };
  }

  /** Starts the node, and waits until the target has a backup of its store. */
  async start(flags: Flags = {}) {
    const node = await this.site.startAt("n1", { ...this.#flags, ...flags });
    const kv = this.site.connect(node);
    const storeId = await until("a backup", async () => {
      const { storeId, nodes: [own] } = await kv.status();
      return ((own?.host?.bucket ?? own?.host?.backups)?.count ?? 0) > 0 && storeId;
    });
    return { node, kv, storeId };
  }

  /** Starts the node, sets the key `k`, and stops it. Returns the id of its store. */
  async write(value: string | number, flags: Flags = {}): Promise<string> {
    const { node, kv, storeId } = await this.start(flags);
    await kv.put("k", value);
    await node.close();
    return storeId;
  }

  /** Runs a command line, in which TARGET stands for the target. */
  command(line: string, { env, ...given }: Given = {}): Promise<Ran> {
    const args = line.split(" ").map((word) => word.replace("TARGET", () => this.target));
    return raftkv(args, { ...given, env: { ...this.s3.env, ...env } });
  }

  /** Runs a command that must succeed, and returns its JSON. */
  async json(line: string) {
    const { code, stdout, stderr } = await this.command(`${line} --json`);
    assertEquals(code, 0, stdout + stderr);
    return JSON.parse(stdout);
  }

  /** Returns the moments that `snapshot list` shows. */
  async moments(): Promise<Moments[]> {
    const backups: { moments: Moments[] }[] = await this.json("snapshot list TARGET");
    const all = backups.flatMap(({ moments }) => moments);
    return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
  }

  /** Restores with `snapshot restore`, and starts the copy without a target. */
  async copy(name: string, source: string) {
    const { site } = this;
    const member = `--data ${site.path(name)} --id n1 --cluster n1=${site.url(name)}`;
    const told = await this.json(`snapshot restore ${source} ${member}`);
    return { told, kv: site.connect(await site.startAt(name)) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site[Symbol.asyncDispose]();
    await this.s3[Symbol.asyncDispose]();
  }
}
