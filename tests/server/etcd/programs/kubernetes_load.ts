// Keeps updating objects of Kubernetes while nodes of its store fail, and checks that nothing is lost.

import { setTimeout as delay } from "node:timers/promises";
import { assert, assertEquals } from "@std/assert";
import { until } from "../../../support/harness/until.ts";
import { Gateway } from "../../../support/etcd/gateway.ts";
import type { Servers } from "../../../support/etcd/servers.ts";
import { type Kubernetes, PATIENCE, type Resource } from "./kubernetes.ts";

const PATH = "/api/v1/namespaces/kube-public/configmaps";
const WRITERS = 16;
/** One write in so many deletes its object, which is then created again. */
const DELETION_EVERY = 17;
const PADDING = "x".repeat(1_000);

/** The size of a run. */
export interface LoadOptions {
  readonly objects: number;
  /** The acknowledged writes between two faults. */
  readonly writes: number;
  /** The least number of faults. The run also lasts for two compactions by Kubernetes. */
  readonly faults: number;
  readonly onProgress?: (line: string) => void;
}

/** Runs the load. Faults kill the leader, and restart each node in turn. */
export async function runLoad(
  { kubernetes, servers }: { readonly kubernetes: Kubernetes; readonly servers: Servers },
  { objects, writes, faults, onProgress = () => {} }: LoadOptions,
): Promise<void> {
  await using watcher = new Watcher(kubernetes, await kubernetes.list(PATH));
  await using writers = new Writers(kubernetes, objects);
  await writers.reach(objects);
  onProgress(`created ${objects} objects`);
  const compactions = new Set([await compactionOf(servers)]);
  for (let fault = 0; fault < faults || compactions.size <= 2; fault++) {
    const isKill = fault % 2 === 0;
    const node = isKill ? await servers.leader() : servers.nodes[(fault >> 1) % 3];
    await (isKill ? node?.kill() : node?.stop());
    await writers.reach(writers.acknowledged + writes / 2);
    node?.start();
    await writers.reach(writers.acknowledged + writes / 2);
    compactions.add(await compactionOf(servers));
    onProgress(
      `${
        isKill ? "killed the leader" : "restarted"
      } ${node?.url}: ${writers.acknowledged} writes, ` +
        `${writers.failed} failed, ${
          compactions.size - 1
        } compactions, ${watcher.gaps.length} relists`,
    );
  }
  await writers[Symbol.asyncDispose]();
  const { items } = await until("a list", () => kubernetes.list(PATH), PATIENCE);
  assertEquals(
    new Map(items.map(({ metadata, data }) => [metadata.name, data?.write])),
    writers.stored,
  );
  const listed = versionsOf(items);
  const isEqual = () => (assertEquals(watcher.view, listed), true);
  await until("the watcher's view to equal the list", isEqual);
  assertEquals(writers.versions.filter((version) => watcher.hasMissed(version)), []);
  onProgress(
    `all ${items.length} objects are as acknowledged, in the list and in the watcher's view`,
  );
}

/** Waits until the store has compacted as far as Kubernetes last asked; returns that revision. */
async function compactionOf(servers: Servers): Promise<number> {
  return await until("the compaction that Kubernetes has noted", async () => {
    using gateway = new Gateway((await servers.leader()).url, { tls: servers.clientTls });
    const { kvs, message } = await gateway.call("range", { key: "compact_rev_key" });
    assertEquals(message, undefined);
    const revision = Number(kvs?.[0]?.value ?? 0);
    if (revision === 0) return revision;
    const before = await gateway.call("range", { key: "compact_rev_key", revision: revision - 1 });
    return before.message?.endsWith("has been compacted") ? revision : null;
  }, PATIENCE);
}

/** Each writer has objects of its own, and repeats a write until it knows that it has taken effect. */
class Writers implements AsyncDisposable {
  acknowledged = 0;
  failed = 0;
  /** The last acknowledged write of each object that exists. */
  readonly stored = new Map<string, string | undefined>();
  /** The resource versions of the acknowledged creations and updates. */
  readonly versions: number[] = [];
  readonly #kubernetes: Kubernetes;
  readonly #versionOf = new Map<string, string>();
  readonly #running: Promise<unknown>;
  #isEnding = false;
  #started = 0;

  constructor(kubernetes: Kubernetes, objects: number) {
    this.#kubernetes = kubernetes;
    this.#running = Promise.all(Array.from({ length: WRITERS }, async (_, first) => {
      for (let index = first; !this.#isEnding;) {
        const name = `object-${index}`;
        do await this.#write(name); while (!this.stored.has(name));
        index = index + WRITERS < objects ? index + WRITERS : first;
      }
    }));
    this.#running.catch(() => this.#isEnding = true);
  }

  /** Waits for a number of acknowledged writes. */
  async reach(count: number): Promise<void> {
    while (this.acknowledged < count && !this.#isEnding) {
      const before = this.acknowledged;
      await until("a write", () => this.acknowledged > before || this.#isEnding, PATIENCE);
    }
    if (this.#isEnding) await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isEnding = true;
    await this.#running;
  }

  /** Writes on the condition of the last acknowledged version, so that a lost write is a conflict. */
  async #write(name: string): Promise<void> {
    const write = `${++this.#started}`;
    const resourceVersion = this.#versionOf.get(name);
    const isDeletion = resourceVersion !== undefined && this.#started % DELETION_EVERY === 0;
    const object = { metadata: { name, resourceVersion }, data: { write, padding: PADDING } };
    const send = () =>
      resourceVersion === undefined
        ? this.#kubernetes.send("POST", PATH, object)
        : isDeletion
        ? this.#kubernetes.send("DELETE", `${PATH}/${name}`, { preconditions: { resourceVersion } })
        : this.#kubernetes.send("PUT", `${PATH}/${name}`, object);
    let result = await send();
    if (isTransient(result)) {
      this.failed += 1;
      result = await answerOf(send);
      // The first attempt may have taken effect.
      if (result.code === 409) {
        result = await answerOf(() => this.#kubernetes.send("GET", `${PATH}/${name}`));
      }
      if (isDeletion && result.code === 404) result = { ...result, code: 200 };
    }
    assert((result.code ?? 200) === 200, `Cannot write ${name}: ${result.message}`);
    assertEquals(result.data?.write, isDeletion ? undefined : write, name);
    this.acknowledged += 1;
    if (isDeletion) return void [this.stored.delete(name), this.#versionOf.delete(name)];
    this.stored.set(name, write);
    this.#versionOf.set(name, result.metadata.resourceVersion);
    this.versions.push(Number(result.metadata.resourceVersion));
  }
}

function isTransient({ code = 200 }: Resource): boolean {
  return code >= 500 || code === 429;
}

/** Repeats a request until its outcome is known. */
export function answerOf(send: () => Promise<Resource>): Promise<Resource> {
  return until("Kubernetes to answer", async () => {
    const result = await send();
    assert(!isTransient(result), result.message);
    return result;
  }, PATIENCE);
}

/** Follows the objects as a controller does: it resumes its watch, and lists again only if it must. */
class Watcher implements AsyncDisposable {
  view: Map<string, string>;
  /** The spans of versions that a list has replaced. */
  readonly gaps: { readonly after: number; readonly upTo: number }[] = [];
  readonly #seen = new Set<number>();
  readonly #ending = new AbortController();
  readonly #running: Promise<void>;
  #after: string;

  constructor(kubernetes: Kubernetes, first: Resource) {
    this.view = versionsOf(first.items);
    this.#after = first.metadata.resourceVersion;
    this.#running = this.#follow(kubernetes);
    this.#running.catch(() => {});
  }

  hasMissed(version: number): boolean {
    return !this.#seen.has(version) &&
      !this.gaps.some(({ after, upTo }) => version > after && version <= upTo);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort();
    await this.#running.catch((error) => assertEquals(error, this.#ending.signal.reason));
  }

  async #follow(kubernetes: Kubernetes): Promise<void> {
    for (const { signal } = this.#ending;; await delay(100)) {
      for await (const { type, object } of kubernetes.watch(PATH, { after: this.#after, signal })) {
        if (type === "ERROR") {
          if (object.code === 410) await this.#listAgain(kubernetes);
          break;
        }
        const { name, resourceVersion } = object.metadata;
        assert(Number(resourceVersion) > Number(this.#after), `${name} goes back in time`);
        assertEquals(this.view.has(name), type !== "ADDED", `${type} ${name}`);
        if (type === "DELETED") this.view.delete(name);
        else this.view.set(name, resourceVersion);
        this.#seen.add(Number(resourceVersion));
        this.#after = resourceVersion;
      }
    }
  }

  async #listAgain(kubernetes: Kubernetes): Promise<void> {
    const { items, metadata } = await until("a list", () => kubernetes.list(PATH), PATIENCE);
    this.gaps.push({ after: Number(this.#after), upTo: Number(metadata.resourceVersion) });
    this.view = versionsOf(items);
    this.#after = metadata.resourceVersion;
  }
}

function versionsOf(items: readonly Resource[]): Map<string, string> {
  return new Map(items.map(({ metadata }) => [metadata.name, metadata.resourceVersion]));
}
