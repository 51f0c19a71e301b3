// The simulated bucket, which all machines of a run share. A node uses it through `mount`. It encrypts
// nothing, but returns an object only for the key that has stored it.
//
// A request first travels, then takes effect, and then its response travels. So a request may take effect
// after its sender has given up or died, and the pages of a listing show different moments.

import type { Bucket, BucketObject } from "@raftkv/server";
import type { Prng } from "./prng.ts";
import type { Process } from "./process.ts";
import type { World } from "./world.ts";

/** The message of an injected failure of the bucket. */
export const BUCKET_ERROR_MESSAGE = "The provider has failed";

/**
 * The ways in which a bucket fails. `slow` delays a request, `failing` refuses it, `forgetful` carries it
 * out and loses the response, and `hung` never responds.
 */
export const BUCKET_FAULT_KINDS = ["slow", "failing", "forgetful", "hung"] as const;

/** A fault of the bucket. */
interface BucketFault {
  readonly kind: typeof BUCKET_FAULT_KINDS[number];
  /** The fraction of the requests that it hits; all if not given. */
  readonly share?: number;
  /** The only machine whose requests it hits; all if not given. */
  readonly address?: string;
  /** The longest time by which `slow` delays a request, and again its response. */
  readonly delayMsMax?: number;
}

/** The kind of a request to a bucket. */
type BucketRequestKind = keyof Bucket;

interface StoredObject extends BucketObject {
  readonly bytes: Uint8Array;
  readonly key: string;
}

interface BucketRequest {
  readonly kind: BucketRequestKind;
  readonly signal: AbortSignal;
}

/** The mean time in which a request or a response arrives. */
const TRAVEL_MS_MEAN = 15;

/** Pages are small, so that a short run needs several. */
const PAGE_OBJECTS = 12;

/** One bucket, whose objects survive all machines. */
export class VirtualBucket {
  /** The present faults. */
  readonly faults = new Set<BucketFault>();
  /** The number of requests that nodes have sent, by their kind. */
  readonly requests: Record<BucketRequestKind, number> = { put: 0, get: 0, list: 0, remove: 0 };
  /** Called when a node sends a request. */
  onRequest: (kind: BucketRequestKind, from: Process) => void = () => {};
  /** Called when a node has stored an object. */
  onStored: (name: string, bytes: Uint8Array) => void = () => {};
  /** Called when a node has removed an object. */
  onRemoved: (name: string, by: Process) => void = () => {};
  readonly #objects = new Map<string, StoredObject>();
  /** The senders of the requests that a fault has hit, until those have ended. */
  readonly #disturbed = new Map<Promise<unknown>, Process>();
  readonly #world: World;
  readonly #prng: Prng;

  constructor(world: World) {
    this.#world = world;
    this.#prng = world.prngFor("bucket requests");
  }

  /** The names of all objects, in order. */
  get names(): readonly string[] {
    return [...this.#objects.keys()].sort();
  }

  /** Whether a node still waits for a request that a fault has hit. */
  get isDisturbed(): boolean {
    return this.#disturbed.values().some(({ isAlive }) => isAlive);
  }

  /** Returns the content of an object at once, for the operator and the checks. */
  read(name: string): Uint8Array | undefined {
    return this.#objects.get(name)?.bytes;
  }

  /** Deletes an object at once, as the operator does. */
  delete(name: string): void {
    this.#objects.delete(name);
  }

  /** Returns the interface through which a process uses the bucket, with delays and faults. */
  mount(process: Process): Bucket {
    const send = <Result>(request: BucketRequest, effect: () => Result) =>
      this.#send(process, request, effect);
    const objects = this.#objects;
    return {
      put: (name, view, { key, signal }) => {
        const bytes = view.slice();
        return send({ kind: "put", signal }, () => {
          const modifiedMs = Math.floor(this.#world.startDateMs + this.#world.nowMs);
          objects.set(name, { name, bytes, key, modifiedMs, sizeBytes: bytes.length });
          this.#world.note(`the bucket stores ${name}`);
          this.onStored(name, bytes);
        });
      },
      get: (name, { key, signal }) =>
        send({ kind: "get", signal }, () => {
          const object = objects.get(name);
          if (object === undefined) return "missing";
          return object.key === key ? object.bytes.slice() : "damaged";
        }),
      list: (start, { after, signal }) =>
        send({ kind: "list", signal }, () => this.#page(start, after)),
      remove: (name, { signal }) =>
        send({ kind: "remove", signal }, () => {
          if (!objects.delete(name)) return;
          this.#world.note(`the bucket removes ${name}`);
          this.onRemoved(name, process);
        }),
    };
  }

  #page(start: string, after: string | null): Awaited<ReturnType<Bucket["list"]>> {
    const names = this.names.filter((name) => name.startsWith(start) && name > (after ?? ""));
    const objects = names.slice(0, PAGE_OBJECTS).map((name) => {
      const { sizeBytes, modifiedMs } = this.#objects.get(name)!;
      return { name, sizeBytes, modifiedMs };
    });
    return { objects, next: names.length > PAGE_OBJECTS ? objects.at(-1)!.name : null };
  }

  #send<Result>(
    process: Process,
    { kind, signal }: BucketRequest,
    effect: () => Result,
  ): Promise<Result> {
    const prng = this.#prng;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    this.requests[kind]++;
    this.onRequest(kind, process);
    signal.addEventListener("abort", () => reject(signal.reason));
    const fault = this.faults.values().find(({ address = process.address, share = 1 }) =>
      address === process.address && prng.chance(share)
    );
    if (fault !== undefined) {
      const onEnded = () => this.#disturbed.delete(promise);
      this.#disturbed.set(promise, process);
      promise.then(onEnded, onEnded);
    }
    if (fault?.kind === "hung") return promise;
    const travelMs = () =>
      prng.between(0.5, 1.5) * TRAVEL_MS_MEAN +
      (fault?.kind === "slow" ? prng.between(0, fault.delayMsMax ?? 0) : 0);
    const fail = () => reject(new Error(BUCKET_ERROR_MESSAGE));
    this.#world.queue.after(process.aheadMs + travelMs(), () => {
      if (fault?.kind === "failing") return void process.after(travelMs(), fail);
      const result = effect();
      if (fault?.kind !== "forgetful") return void process.after(travelMs(), () => resolve(result));
      if (kind === "put") this.#world.hit("the bucket stores an object, and loses the response");
      process.after(travelMs(), fail);
    });
    return promise;
  }
}

/** The place of the bucket. */
export const BUCKET_URL = "s3://simulated/backups";

/** The flag that gives a node the bucket. */
export const BUCKET_FLAGS = { "backup-url": BUCKET_URL };

/** The secrets that a node with the bucket needs. */
export const BUCKET_ENV_VARIABLES = {
  RAFTKV_BACKUP_KEY: "the-backup-key-of-a-simulated-cluster",
  RAFTKV_BACKUP_ACCESS_KEY_ID: "simulated",
  RAFTKV_BACKUP_SECRET_ACCESS_KEY: "the-secret-of-a-simulated-bucket",
};
