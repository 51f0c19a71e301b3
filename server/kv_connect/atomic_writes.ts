// Applies each atomic write of Deno KV only once, although KV Connect has no request ids.
//
// Between this node and the leader, the node gives a write a sequence number in a session, and
// retries it until it knows the result. Between client and node there is no such number, and Deno's
// client retries a request until it has received the response headers. A repeated write could undo a
// later one, so a write is proposed only once the client has those headers. If the node dies after
// that, the program gets an error instead of a second write.

import { ApiError } from "@raftkv/core/api";
import {
  ANONYMOUS,
  atomicWriteBytes,
  type AtomicWriteCommand,
  type Command,
  growthBytesOf,
  permissionsOf,
  type SessionOpened,
  type SessionRef,
  type TxnResponse,
  VOUCHED,
} from "@raftkv/core/kv";
import { type AtomicWriteOutput, STATUS } from "@raftkv/core/kv-connect";
import { permissionsToPropose } from "../auth/undelivered_keys.ts";
import { Semaphore } from "../flow/mod.ts";
import { authorizeAndRunCall } from "../service/calls/service_call.ts";
import { TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import { type DatabaseCall, type DatabaseServingNode, readLinearizably } from "./call.ts";
import { versionstampOf } from "./entries.ts";
import { SessionPool } from "./session_pool.ts";
import { sleep } from "../host/clock.ts";

/** Who sends a command, over which connection, and with what timeout. */
type WriteCallContext = Pick<DatabaseCall, "caller" | "connection" | "onQueued" | "timeoutMs">;

/** Serves the atomic writes of Deno KV that reach one node. */
export class AtomicWrites {
  readonly #node: DatabaseServingNode;
  readonly #sessions: SessionPool;
  /** Limits the total size of the large writes that are being proposed at the same time. */
  readonly #largeWrites = new Semaphore(LARGE_WRITES_IN_FLIGHT_BYTES_MAX);
  /**
   * The highest revision that a write has returned. On a follower it may be ahead of the local
   * state, since results arrive before their entries are applied.
   */
  #revision = 0;
  #pending = 0;
  #isDraining = false;

  constructor(node: DatabaseServingNode) {
    this.#node = node;
    // The session is opened in a single attempt with the default timeout. Unlike a retried write, a
    // second attempt would not share the log entry of the first, and so would lose its late result.
    const open = async () =>
      (await this.#propose<SessionOpened>({ kind: "open_session" }, OPEN_SESSION_CALL_CONTEXT))
        .session;
    this.#sessions = new SessionPool(open, node.service.host.clock);
  }

  /**
   * Serves an `atomic_write`.
   *
   * @param options `sendHead` sends the response headers early, which stops the client from
   *   retrying. It is undefined if the write has an idempotency key, or if the headers cannot be
   *   sent early.
   * @throws {ApiError} whose `outcome` says whether the write may have been applied
   */
  async write(
    call: DatabaseCall,
    command: AtomicWriteCommand,
    { sendHead }: { readonly sendHead: (() => Promise<void>) | undefined },
  ): Promise<AtomicWriteOutput> {
    if (this.#isDraining) throw new ApiError("stopping");
    this.#pending++;
    try {
      await this.#checkBeforeProposal(
        call,
        command,
        sendHead !== undefined && hasMutationThatCanFail(command),
      );
      if (sendHead !== undefined) await this.#checkQuota(call, command);
      await sendHead?.();
      const result = await this.#proposeOrQueue(call, command)
        .catch((thrown) => this.#rethrowWithDetails(call, command, thrown));
      this.#revision = Math.max(this.#revision, result.revision);
      const dateMs = call.isDenoClient ? undefined : this.#node.service.majorityDateMs();
      return { ...toAtomicWriteOutput(result), ...dateMs && { dateMs } };
    } finally {
      this.#pending--;
    }
  }

  /**
   * Serves a `dry_run`: throws the failure that the write would have now. A proxy calls it before
   * it sends the response headers to its own client.
   */
  async dryRun(call: DatabaseCall, command: AtomicWriteCommand): Promise<void> {
    await this.#checkBeforeProposal(call, command, hasMutationThatCanFail(command));
    await this.#checkQuota(call, command);
  }

  /** Refuses all further writes. Returns whether all earlier ones have finished. */
  drain(): boolean {
    this.#isDraining = true;
    return this.#pending === 0;
  }

  /**
   * Throws the failures of a write that can be foreseen, while the response can still carry their
   * HTTP status. With `checksMutations`, it also checks the mutations against the current state.
   */
  async #checkBeforeProposal(
    call: DatabaseCall,
    command: AtomicWriteCommand,
    checksMutations: boolean,
  ): Promise<void> {
    const { service, machine } = this.#node;
    const { guard, events } = service;
    if (checksMutations) await events.reached(this.#revision, { waitMsMax: ATTEMPT_TIMEOUT_MS });
    const faultOf = () => checksMutations ? machine.faultOf(command) : null;
    const needs = () => permissionsToPropose(command, { guard, caller: call.caller });
    const needsConfirmingRead = service.status().leaderId === null ||
      faultOf() !== null ||
      (guard.isEnforced && guard.check(call.caller, needs()) !== null);
    if (!needsConfirmingRead) return;
    const fault = await readLinearizably(call, { needs: needs(), respond: faultOf })
      .catch(
        (thrown) => {
          throw thrown instanceof ApiError
            ? new ApiError(thrown.code, thrown.message, "not_applied")
            : thrown;
        },
      );
    if (fault !== null) throw new ApiError(fault.reason, fault.message);
  }

  /** Proposes a small write at once. A large one queues behind other large ones. */
  async #proposeOrQueue(call: DatabaseCall, command: AtomicWriteCommand): Promise<TxnResponse> {
    const { caller, connection, onQueued, timeoutMs } = call;
    const propose = (timeoutMs: number) =>
      command.once === undefined
        ? this.#proposeInSession({ caller, connection, onQueued, timeoutMs }, command)
        : this.#propose<TxnResponse>(command, { caller, connection, onQueued, timeoutMs });
    const sizeBytes = atomicWriteBytes(command);
    if (sizeBytes <= SMALL_WRITE_BYTES_MAX) return await propose(timeoutMs);
    const { clock, scheduler } = this.#node.service.host;
    const endMs = clock.nowMs() + timeoutMs;
    if (
      !await this.#largeWrites.acquireWithin(sizeBytes, {
        clock,
        waitMsMax: timeoutMs * TIMEOUT_FRACTION_FOR_QUEUEING,
      })
    ) {
      throw new ApiError("overloaded");
    }
    try {
      if (sizeBytes > ENCODED_AT_ONCE_BYTES_MAX) await scheduler.pause();
      return await propose(Math.max(1, endMs - clock.nowMs()));
    } finally {
      this.#largeWrites.release(sizeBytes);
    }
  }

  /**
   * Throws `quota_exceeded` early if the leader would refuse the write because the store is full. A
   * write with an idempotency key is not checked, since it may be a retry.
   */
  async #checkQuota(call: DatabaseCall, command: AtomicWriteCommand): Promise<void> {
    const { service, machine } = this.#node;
    if (
      service.memory.level === "ok" || command.once !== undefined || growthBytesOf(command) === 0
    ) return;
    const respond = () => service.memory.level === "full" && !machine.isExchange(command);
    const isFull = await readLinearizably(call, { needs: permissionsOf(command), respond }).catch(
      () => false,
    );
    if (isFull) throw new ApiError("quota_exceeded");
  }

  /**
   * Proposes a write, and retries it after transient failures, under the same session and sequence
   * number, until the timeout expires. If the session is lost, it goes on in another one only if no
   * attempt can have been applied.
   */
  async #proposeInSession(
    sender: WriteCallContext,
    command: AtomicWriteCommand,
  ): Promise<TxnResponse> {
    const { timeoutMs } = sender;
    const { clock } = this.#node.service.host;
    const endMs = clock.nowMs() + timeoutMs;
    let once: SessionRef | null = null;
    let isUnknown = false;
    try {
      for (;;) {
        try {
          const limitMs = Math.min(timeoutMs, ATTEMPT_TIMEOUT_MS);
          once ??= await this.#sessions.acquire(limitMs);
          const attempt = { ...sender, timeoutMs: limitMs };
          const result = await this.#propose<TxnResponse>({ ...command, once }, attempt);
          this.#sessions.onApplied(once);
          return result;
        } catch (thrown) {
          if (!(thrown instanceof ApiError) || MUTATION_FAILURE_CODES.has(thrown.code)) {
            throw thrown;
          }
          const { code, message, outcome } = thrown;
          const isSessionLost = code === "session_expired" || code === "idempotency_key_reused";
          isUnknown ||= once !== null && outcome === "unknown" && !isSessionLost;
          if (isSessionLost && once !== null) this.#sessions.discard(once);
          if (isSessionLost) once = null;
          const mayRepeat = isSessionLost ? !isUnknown : TRANSIENT_FAILURE_CODES.has(code);
          if (!mayRepeat || clock.nowMs() >= endMs) {
            throw new ApiError(code, message, isUnknown ? "unknown" : "not_applied");
          }
          // A retry after a timeout needs no pause. Sent at once, it finds the first attempt's
          // entry still pending.
          if (code !== "timeout") await sleep(clock, RETRY_PAUSE_MS);
        }
      }
    } finally {
      if (once !== null) this.#sessions.release(once);
    }
  }

  #propose<Result>(
    command: Command,
    { caller, connection, onQueued, timeoutMs }: WriteCallContext,
  ): Promise<Result> {
    const respond = (result: unknown) => result as Result;
    const call = { kind: "propose", command, timeoutMs, connection, respond } as const;
    return new Promise((resolve, reject) =>
      authorizeAndRunCall(this.#node.service, call, { caller, onQueued, resolve, reject })
    );
  }

  /**
   * Rethrows the failure of a write. If the store has refused a mutation, it adds a detailed
   * message by checking the write again, since the applied result has only the code.
   */
  async #rethrowWithDetails(
    call: DatabaseCall,
    command: AtomicWriteCommand,
    thrown: unknown,
  ): Promise<never> {
    if (!(thrown instanceof ApiError) || !MUTATION_FAILURE_CODES.has(thrown.code)) throw thrown;
    const respond = () => this.#node.machine.faultOf(command);
    const fault = await readLinearizably(call, { needs: permissionsOf(command), respond }).catch(
      () => null,
    );
    const message = fault?.reason === thrown.code
      ? fault.message
      : "A mutation could not be applied to the values that its keys had.";
    throw new ApiError(thrown.code, message);
  }
}

function toAtomicWriteOutput({ succeeded, revision, results }: TxnResponse): AtomicWriteOutput {
  if (succeeded) return { status: STATUS.success, versionstamp: versionstampOf(revision) };
  const failedChecks = results.flatMap((check, at) =>
    check.kind === "commit" && check.succeeded ? [] : at
  );
  return { status: STATUS.checkFailure, failedChecks };
}

function hasMutationThatCanFail({ mutations }: AtomicWriteCommand): boolean {
  return mutations.some((mutation) => "operand" in mutation || mutation.kind === "delete_prefix");
}

/**
 * The codes with which the store refuses a mutation. The session caches such a result, so a retry
 * would get the same.
 */
const MUTATION_FAILURE_CODES: ReadonlySet<string> = new Set([
  "not_an_integer",
  "out_of_range",
  "range_too_large",
]);
const TRANSIENT_FAILURE_CODES: ReadonlySet<string> = new Set([
  "no_leader",
  "leadership_lost",
  "timeout",
  "overloaded",
]);
/**
 * The longest timeout of one attempt to propose a write in a session. A leader that hangs has been
 * replaced by then.
 */
const ATTEMPT_TIMEOUT_MS = 2_000;
const RETRY_PAUSE_MS = 10;
/**
 * The maximum total size of the large writes in flight. It bounds what a small write waits behind
 * in the log.
 */
const LARGE_WRITES_IN_FLIGHT_BYTES_MAX = 4_194_304;
const SMALL_WRITE_BYTES_MAX = 16_384;
/** A larger write is encoded in a slice of the scheduler, and so mostly gets a sync of its own. */
const ENCODED_AT_ONCE_BYTES_MAX = 65_536;
/**
 * The fraction of its timeout for which a large write may wait behind other large ones. A write
 * that starts later risks an unknown outcome.
 */
const TIMEOUT_FRACTION_FOR_QUEUEING = 2 / 3;
const OPEN_SESSION_CALL_CONTEXT: WriteCallContext = {
  caller: { ...ANONYMOUS, credential: VOUCHED.visitor },
  timeoutMs: TIMEOUT_MS_DEFAULT,
};
