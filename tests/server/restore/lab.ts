// Real nodes in virtual time, each on a machine of its own, with one bucket for all. Nothing fails here
// unless a test makes it.

import { assert, assertEquals } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import {
  type Bucket,
  type Host,
  type HostedStartOptions,
  loadNodeConfig,
  type NodeConfig,
  type NodeEvent,
  startNodeOn,
  type StoreNode,
} from "@raftkv/server";
import { listTarget, spansOf } from "../../../server/backups/catalog.ts";
import { openTargets } from "../../../server/backups/open_targets.ts";
import { findHistory } from "../../../server/backups/restore_plan.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { Drive } from "../../../sim/nodes/world/drive.ts";
import { HardwareClock } from "../../../sim/nodes/world/hardware_clock.ts";
import { Network } from "../../../sim/nodes/world/network.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { virtualHost } from "../../../sim/nodes/world/virtual_host.ts";
import { World } from "../../../sim/nodes/world/world.ts";

/** Settings by the names of their variables, without the prefix. */
export type Settings = Readonly<Record<string, string | undefined>>;

export const DATA = "/data";
export const KEY = "k".repeat(32);
export const ROOT_TOKEN = "r".repeat(16);
export const IN_DIRECTORY: Settings = { BACKUP_DIR: "/backups" };
export const IN_BUCKET: Settings = {
  BACKUP_URL: "s3://bucket/store",
  BACKUP_KEY: KEY,
  BACKUP_ACCESS_KEY_ID: "id",
  BACKUP_SECRET_ACCESS_KEY: "secret",
};

const STORE_SIZES = { reserveBytes: 4_096, segmentBytesMax: 262_144, logMemoryBytes: 1_048_576 };

/** The longest virtual time for which a test waits. */
const WAIT_MS_MAX = 60_000;

type Starter = (
  host: Host,
  config: NodeConfig,
  options: HostedStartOptions,
) => Promise<StoreNode>;

/** A machine, and the node that it has started last. */
export class Box {
  readonly drive: Drive;
  readonly clock = new HardwareClock();
  readonly url: string;
  events: NodeEvent[] = [];
  node: StoreNode | null = null;
  /** The message with which the last start has failed. */
  error: string | null = null;
  readonly #lab: Lab;
  readonly #address: string;
  #process: Process | null = null;

  constructor(lab: Lab, readonly number: number) {
    this.#lab = lab;
    this.#address = `10.0.0.${number}`;
    this.url = `http://${lab.network.hostOf(this.#address)}`;
    this.drive = new Drive(lab.world.prngFor(this.url), 1);
  }

  /** The names of the files in the data directory. */
  get files(): string[] {
    return this.drive.files.fileNames(DATA).sort();
  }

  /** The reason for which the node has last said that it waits to restore. */
  get waitsFor(): string {
    return this.events.findLast((event) => event.kind === "restore_waits")?.problem ?? "";
  }

  /** Returns a host of a new process on this machine. */
  newHost(process = new Process(this.#lab.world, this.#address)): Host {
    const { network, world } = this.#lab;
    const prng = world.prngFor(`${this.url} ${world.nowMs}`);
    return virtualHost(process, {
      network,
      drive: this.drive,
      bucket: { mount: () => this.#lab.bucketFor(process) },
      prng,
      clock: this.clock.mount(process, 0),
    });
  }

  configOf(settings: Settings): NodeConfig {
    const all = {
      DATA,
      LISTEN: new URL(this.url).host,
      SECRET: "s".repeat(16),
      ALLOW_UNAUTHENTICATED: "*",
      TLS_MODE: "off",
      ...settings,
    };
    const env = Object.fromEntries(
      Object.entries(all).map(([name, value]) => [`RAFTKV_${name}`, value]),
    );
    return loadNodeConfig({ flags: {}, env, file: null });
  }

  /** Kills any node, and starts another in the background. */
  start(settings: Settings, starter: Starter = startNodeOn): void {
    this.kill();
    const process = this.#process = new Process(this.#lab.world, this.#address);
    [this.events, this.error] = [[], null];
    const onEvent = (event: NodeEvent) => void this.events.push(event);
    starter(this.newHost(process), this.configOf(settings), { onEvent, storeSizes: STORE_SIZES })
      .then((node) => this.node = node, (error) => this.error = error.message);
  }

  async stop(): Promise<void> {
    await this.node!.close();
    this.kill();
  }

  kill(): void {
    this.#process?.kill({ isPowerCut: false });
    this.drive.files.kill();
    this.#process = this.node = null;
  }

  /** Kills the node, and deletes its data. */
  wipe(): void {
    this.kill();
    this.drive.empty(DATA);
  }
}

/** Six machines, of which the first three are the usual cluster. */
export class Lab {
  readonly world = new World(1);
  readonly network = new Network(this.world, 1);
  readonly boxes = [1, 2, 3, 4, 5, 6].map((number) => new Box(this, number));
  readonly trio = this.boxes.slice(0, 3) as [Box, Box, Box];
  readonly one = this.trio[0];
  readonly objects = new Map<string, { bytes: Uint8Array; key: string; modifiedMs: number }>();
  /** The methods of the requests to the bucket. */
  readonly requests: (keyof Bucket)[] = [];
  /** If set, each request to the bucket fails with this message. */
  outage: string | null = null;
  /** The duration of each request to the bucket. */
  latencyMs = 10;

  get dateMs(): number {
    return Math.floor(this.world.startDateMs + this.world.nowMs);
  }

  /** Returns the present moment, with some time before and after it in which nothing is written. */
  async moment(): Promise<string> {
    await this.world.sleep(100);
    const moment = new Date(this.dateMs).toISOString();
    await this.world.sleep(100);
    return moment;
  }

  bucketFor(process: Process): Bucket {
    const request = async <Result>(method: keyof Bucket, serve: () => Result) => {
      this.requests.push(method);
      await process.wait(this.latencyMs);
      if (this.outage !== null) throw new Error(this.outage);
      return serve();
    };
    const { objects } = this;
    return {
      put: (name, bytes, { key }) =>
        request(
          "put",
          () => void objects.set(name, { bytes: bytes.slice(), key, modifiedMs: this.dateMs }),
        ),
      get: (name, { key }) =>
        request(
          "get",
          () =>
            !objects.has(name)
              ? "missing"
              : objects.get(name)!.key === key
              ? objects.get(name)!.bytes
              : "damaged",
        ),
      remove: (name) => request("remove", () => void objects.delete(name)),
      list: (start) =>
        request("list", () => ({
          objects: [...objects].filter(([name]) => name.startsWith(start))
            .map(([name, { bytes, modifiedMs }]) => ({
              name,
              sizeBytes: bytes.length,
              modifiedMs,
            })),
          next: null,
        })),
    };
  }

  /** Returns a client of some machines. */
  client(
    boxes: readonly Box[] = [this.one],
    token: string | undefined = undefined,
  ): ConnectedClient {
    const { world, network } = this;
    const process = new Process(world, "10.1.1.1");
    const endpoints = boxes.map(({ url }) => url);
    const prng = world.prngFor(`client ${world.nowMs}`);
    return connect(
      connectOptionsOf({ network, process, prng, endpoints, token, timeoutMs: 10_000 }),
    );
  }

  /** Starts some machines with `--cluster`, or with only `--join`, of `list`. */
  startAll(boxes: readonly Box[], settings: Settings, { list = boxes, joins = false } = {}): void {
    const cluster = list.map(({ number, url }) => `n${number}=${url}`).join();
    for (const box of boxes) {
      const own = joins
        ? { JOIN: list.map(({ url }) => url).join() }
        : { ID: `n${box.number}`, CLUSTER: cluster };
      box.start({ ...own, ...settings });
    }
  }

  /** Starts some machines as a cluster, and returns a client once all of them serve. */
  async run(boxes: readonly Box[], settings: Settings, options = {}): Promise<ConnectedClient> {
    this.startAll(boxes, settings, options);
    await this.untilServing(boxes);
    return this.client(boxes, settings["ROOT_TOKEN"]);
  }

  /** Starts a cluster, writes the key `a`, and returns the store's id once a target has that. */
  async found(boxes: readonly Box[], settings: Settings): Promise<string> {
    await (await this.run(boxes, settings)).put("a", 1);
    await this.untilUploaded();
    return boxes[0]!.node!.service.storeId!;
  }

  untilUploaded(): Promise<void> {
    return this.world.sleep(5_200);
  }

  async untilServing(boxes: readonly Box[]): Promise<void> {
    await this.until(() =>
      boxes.every(({ node, error }) => error !== null || node?.service.storeId)
    );
    assertEquals(boxes.flatMap(({ error }) => error ?? []), []);
  }

  /** Waits until the start of each machine has failed, and returns the message of the first. */
  async refusalOf(boxes: readonly Box[]): Promise<string> {
    await this.until(() => boxes.every(({ node, error }) => error !== null || node !== null));
    assertEquals(boxes.filter(({ node }) => node !== null).length, 0);
    return boxes[0]!.error!;
  }

  async until(holds: () => unknown): Promise<void> {
    const states = () => this.boxes.map(({ error, waitsFor }) => error ?? waitsFor).join("\n");
    assert(
      await this.world.until(() => Boolean(holds()), WAIT_MS_MAX),
      `Never: ${holds}\n${states()}`,
    );
  }

  /** Reads what the first target of a machine has of a store. */
  async catalog(settings: Settings, store: string, box = this.one) {
    const signal = new AbortController().signal;
    const [target] = openTargets(box.configOf(settings).backups, { host: box.newHost(), signal });
    const listing = await listTarget(target!);
    const history = (await findHistory(listing, store))!;
    return { ...listing, history, spans: spansOf(history) };
  }
}

/** Returns the keys of a store with their values. */
export async function contentsOf(kv: ConnectedClient): Promise<Record<string, unknown>> {
  return Object.fromEntries(await Array.fromAsync(kv.list({}), ({ key, value }) => [key, value]));
}

/** Declares a test that runs in a new lab. */
export function inLab(script: (lab: Lab) => Promise<void>): () => Promise<void> {
  return async () => {
    const lab = new Lab();
    await lab.world.run(() => script(lab));
    assertEquals(lab.world.violation?.evidence, undefined);
  };
}
