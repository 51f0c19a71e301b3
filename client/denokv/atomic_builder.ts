// Collects checks and mutations. As in `Deno.Kv`, a value is copied when it is added, and keys and
// limits are checked at the commit.

import { checkOptionNames } from "@raftkv/client/direct";
import { checkOptionsType, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { fromHex, toHex } from "@raftkv/core/bytes";
import {
  type AtomicWriteOutput,
  type Check,
  type Mutation,
  MUTATION_TYPE,
  RELATIONS,
  STATUS,
} from "@raftkv/core/kv-connect";
import type { Connection } from "./connection.ts";
import type { Database } from "./database.ts";
import type {
  AtomicCheck,
  AtomicOperation,
  KvCommitError,
  KvCommitResult,
  KvEnqueueOptions,
  KvKey,
  KvMutation,
  KvQueueOptions,
  KvSetOptions,
} from "./deno_kv.ts";
import { encodeKey } from "./key_codec.ts";
import { KvU64 } from "./kv_u64.ts";
import {
  checkMessageId,
  checkName,
  parseEnqueueArguments,
  QUEUE_OPTIONS,
} from "./queue/arguments.ts";
import { type IdChange, writeWithIdChanges, type WriteWithIds } from "./queue/ids.ts";
import type { Message } from "./queue/layout.ts";
import { checkLimit, invalidRequestError, KV_LIMITS } from "./refusal.ts";
import { inheritFromDenoClass } from "./runtime.ts";
import { decodeValue, type EncodedValueOrPromise, encodeValue } from "./value_codec.ts";

/** The key part that stands for the versionstamp of its write. */
export const COMMIT_VERSIONSTAMP: symbol = Symbol.for("KvCommitVersionstamp");

interface PendingMutation {
  readonly type: keyof typeof MUTATION_TYPE;
  readonly key: KvKey;
  readonly value?: EncodedValueOrPromise;
  readonly expireIn?: number | undefined;
}

/** A call of `enqueue`, or without a message one of `cancelMessage`. */
interface PendingMessage {
  readonly message?: EncodedValueOrPromise;
  readonly options: KvEnqueueOptions;
}

const NO_VALUE = { data: new Uint8Array(), encoding: 0 };

type Inspect = (value: unknown, options: unknown) => string;

/** Implements {@linkcode AtomicOperation}. */
export class AtomicBuilder implements AtomicOperation {
  readonly #database: Database;
  readonly #checks: AtomicCheck[] = [];
  readonly #changes: PendingMutation[] = [];
  readonly #messages: PendingMessage[] = [];

  constructor(database: Database) {
    this.#database = database;
  }

  check(...checks: AtomicCheck[]): this {
    for (const { key, versionstamp, relation = "=" } of checks) {
      this.#checks.push({ key, versionstamp, relation });
    }
    return this;
  }

  mutate(...mutations: KvMutation[]): this {
    this.#changes.push(...mutations.map(parseMutation));
    return this;
  }

  sum(key: KvKey, operand: bigint): this {
    return this.mutate({ type: "sum", key, value: new KvU64(operand) });
  }

  min(key: KvKey, operand: bigint): this {
    return this.mutate({ type: "min", key, value: new KvU64(operand) });
  }

  max(key: KvKey, operand: bigint): this {
    return this.mutate({ type: "max", key, value: new KvU64(operand) });
  }

  set(key: KvKey, value: unknown, options?: KvSetOptions): this {
    return this.mutate({ ...options, type: "set", key, value });
  }

  delete(key: KvKey): this {
    return this.mutate({ type: "delete", key });
  }

  deletePrefix(prefix: KvKey): this {
    this.#changes.push({ type: "deletePrefix", key: prefix });
    return this;
  }

  enqueue(value: unknown, options?: KvEnqueueOptions): this {
    checkOptionsType(options);
    const given = { ...options };
    this.#messages.push({
      message: encodeValue(parseEnqueueArguments(value, given), KV_LIMITS.messageBytes),
      options: given,
    });
    return this;
  }

  cancelMessage(messageId: string, options: KvQueueOptions = {}): this {
    checkOptionNames(options, QUEUE_OPTIONS);
    const queue = options.queue === undefined ? undefined : checkName(options.queue);
    this.#messages.push({ options: { queue, messageId: checkMessageId(messageId) } });
    return this;
  }

  commit(): Promise<KvCommitResult | KvCommitError> {
    return this.#database.use(async (connection) => {
      const { status, versionstamp = "" } = await this.#send(connection);
      return status === STATUS.success
        ? { ok: true, versionstamp: toHex(versionstamp) }
        : { ok: false };
    });
  }

  /** Sends the write, which keeps its place among the handle's calls while it is completed. */
  #send(connection: Connection): Promise<AtomicWriteOutput> {
    const checks = checkLimit(this.#checks, "checks").map(encodeCheck);
    const changes = checkLimit([...this.#changes], "mutations");
    const messages = [...this.#messages];
    const values = [
      ...changes.map(({ value }) => value),
      ...messages.map(({ message }) => message),
    ];
    const encode = (values: readonly (Awaited<EncodedValueOrPromise> | undefined)[]) =>
      this.#encode({ checks, changes, messages }, values);
    const hasBlob = !values.every(isResolved);
    const draft = encode(values.map((value) => isResolved(value) ? value : NO_VALUE));
    const hasTime = messages.length > 0 || changes.some(({ expireIn }) => expireIn !== undefined);
    const learning = hasTime ? connection.clock.learn() : undefined;
    if (!hasBlob && learning === undefined && draft.ids.length === 0) {
      return connection.write(draft);
    }
    const whole = Promise.all([Promise.all(values), learning]).then(([values]) => encode(values));
    // The caller gets this error when the write's turn comes.
    whole.catch(() => {});
    if (draft.ids.length > 0) return writeWithIdChanges(connection, draft, whole);
    return connection.write({ ...draft, complete: () => whole });
  }

  /** @param values Those of the changes, and then those of the messages. */
  #encode(
    { checks, changes, messages }: {
      readonly checks: readonly Check[];
      readonly changes: readonly PendingMutation[];
      readonly messages: readonly PendingMessage[];
    },
    values: readonly (Awaited<EncodedValueOrPromise> | undefined)[],
  ): WriteWithIds {
    const { clock } = this.#database.connection;
    const mutations = changes.map((each, at) => encodeMutation(each, { value: values[at], clock }));
    const wakes = new Map<string, Mutation>();
    const ids: IdChange[] = [];
    for (const [at, { options }] of messages.entries()) {
      const { delay: delayMs = 0, messageId: id } = options;
      const [value, queue] = [values[changes.length + at], this.#database.queue(options.queue)];
      if (value !== undefined) {
        checkLimit(value.data, "messageBytes");
        options.keysIfUndelivered?.forEach(encodeKeyForWrite);
        wakes.set(queue.signalKey, queue.wake);
      }
      if (id === undefined) mutations.push(queue.waiting(value!, delayMs));
      else ids.push({ queue, id, value, dueMs: clock.dateMs() + delayMs });
    }
    mutations.push(...wakes.values());
    return { checks, mutations: checkLimit(mutations, "mutations"), ids };
  }

  /** Throws if the operation is awaited without `commit()`, which would silently write nothing. */
  then(): never {
    throw invalidRequestError("notCommitted");
  }

  /** Formats the collected calls for `Deno.inspect`, as `Deno.AtomicOperation` does. */
  [Symbol.for("Deno.customInspect")](inspect: Inspect, options: unknown): string {
    const call = (name: string, ...given: unknown[]) =>
      `\n  ${name}(${given.map((each) => inspect(each, options)).join(", ")})`;
    const calls = [
      ...this.#checks.map(({ relation, ...check }) =>
        call("check", relation === "=" ? check : { ...check, relation })
      ),
      ...this.#changes.map(({ type, key, value, expireIn }) =>
        call(
          type,
          key,
          ...value ? [decodeForInspect(value)] : [],
          ...expireIn === undefined ? [] : [{ expireIn }],
        )
      ),
      ...this.#messages.map(({ message, options: given }) =>
        call(
          message ? "enqueue" : "cancelMessage",
          message ? (decodeForInspect(message) as Message).value : given.messageId,
          ...Object.keys(given).length > 0 ? [given] : [],
        )
      ),
    ];
    return `AtomicOperation${calls.join("") || " (empty)"}`;
  }
}

inheritFromDenoClass("AtomicOperation", AtomicBuilder);

// The other methods refuse only what Deno's own refuse.
refuseSurplus<Pick<AtomicOperation, "deletePrefix" | "enqueue" | "cancelMessage">>(
  AtomicBuilder.prototype,
  { ...syncMethods(1, "deletePrefix"), ...syncMethods(2, "enqueue", "cancelMessage") },
);

function isResolved(
  value: EncodedValueOrPromise | undefined,
): value is Awaited<EncodedValueOrPromise> | undefined {
  return !(value instanceof Promise);
}

function decodeForInspect(value: EncodedValueOrPromise): unknown {
  return value instanceof Promise ? value : decodeValue(value.data, value.encoding);
}

function parseMutation(mutation: KvMutation): PendingMutation {
  const { type, key } = mutation;
  if (type === "delete") {
    if ("value" in mutation && mutation.value) {
      throw new TypeError("Invalid mutation 'delete' with value");
    }
    return { type, key };
  }
  if (!["set", "sum", "min", "max"].includes(type)) throw invalidRequestError("mutationType");
  if (!Object.hasOwn(mutation, "value")) {
    throw new TypeError(`Invalid mutation '${type}' without value`);
  }
  const value = encodeValue(mutation.value);
  if (type !== "set") return { type, key, value };
  const { expireIn } = mutation;
  if (expireIn !== undefined && !(Number.isInteger(expireIn) && expireIn >= 0)) {
    throw invalidRequestError("expireIn", `received ${expireIn}`);
  }
  return Array.isArray(key) && key.at(-1) === COMMIT_VERSIONSTAMP
    ? { type: "setVersionstampedKey", key: key.slice(0, -1), value, expireIn }
    : { type, key, value, expireIn };
}

function encodeCheck({ key, versionstamp = null, relation = "=" }: AtomicCheck): Check {
  const isVersionstamp = versionstamp === null || /^[\da-f]{20}$/i.test(versionstamp);
  if (!isVersionstamp || !RELATIONS.includes(relation)) throw invalidRequestError("check");
  return {
    key: encodeKeyForWrite(key),
    versionstamp: fromHex(versionstamp ?? ""),
    relation: RELATIONS.indexOf(relation),
  };
}

function encodeMutation(
  { type, key, expireIn }: PendingMutation,
  { value, clock }: {
    readonly value: Awaited<EncodedValueOrPromise> | undefined;
    readonly clock: Connection["clock"];
  },
): Mutation {
  const target = {
    mutationType: MUTATION_TYPE[type],
    key: type === "deletePrefix" ? encodeKey(key) : encodeKeyForWrite(key),
  };
  if (value === undefined) return target;
  checkLimit(value.data, "valueBytes");
  const expireAtMs = expireIn === undefined ? 0 : new Date(clock.dateMs() + expireIn).getTime();
  if (Number.isNaN(expireAtMs)) throw invalidRequestError("expireInSize", `${expireIn}`);
  return { ...target, value, expireAtMs };
}

function encodeKeyForWrite(key: KvKey): string {
  const encoded = encodeKey(key);
  if (encoded === "") throw invalidRequestError("emptyKey");
  return checkLimit(encoded, "writeKeyBytes");
}
