// Proposes the commands of a program, each under the machine version that its cluster uses.

import { ApiError } from "@raftkv/core/api";
import { invariant, LIMITS } from "@raftkv/core";
import { encodeMachineEntry } from "@raftkv/core/machine";
import { sleep } from "../host/clock.ts";
import type { MachineResult } from "../machine/definition.ts";
import type { AnyProgramMachine } from "../machine/program_machine.ts";
import type { TimeLimit } from "../service/services.ts";
import type { NodeService } from "./node_service.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

export type AnyMachineResult = MachineResult<unknown>;

export interface ProgramOptions extends NodeServiceOptions<AnyMachineResult> {
  readonly machine: AnyProgramMachine;
}

/**
 * The maximum size of a command on a node without peers. Such a node sends no messages, so a
 * command need only fit in a log record.
 */
const SINGLE_NODE_COMMAND_BYTES_MAX = LIMITS.segmentBytesMax - 1_024;

/**
 * How often a command checks again while it waits for the cluster to switch to a newer machine
 * version.
 */
const VERSION_POLL_MS = 10;

/** Proposes the commands of a program, on whichever node leads. */
export class ProgramProposer {
  readonly #service: NodeService<AnyMachineResult>;
  readonly #options: ProgramOptions;
  readonly #machine: AnyProgramMachine;
  /**
   * Whether a linearizable read has confirmed the machine version since the start, or since a
   * command was last refused as superseded.
   */
  #hasCaughtUp = false;

  constructor(service: NodeService<AnyMachineResult>, options: ProgramOptions) {
    this.#service = service;
    this.#options = options;
    this.#machine = options.machine;
  }

  /**
   * Proposes a command, given as JSON, under the current machine version. If the cluster switches
   * to a later version before the command is committed, proposes it again under that version.
   */
  async propose(json: Uint8Array, { timeoutMs }: TimeLimit): Promise<AnyMachineResult> {
    const { clock } = this.#options.host;
    const endMs = clock.nowMs() + timeoutMs;
    for (;;) {
      if (this.#isVersionUnconfirmed) await this.#awaitVersion(endMs);
      const payload = encodeMachineEntry({ kind: "command", version: this.#machine.version, json });
      const result = await this.#proposeEntry(payload, { timeoutMs: endMs - clock.nowMs() });
      if (result.kind === "applied" || result.isSuperseded !== true) return result;
      this.#hasCaughtUp = false;
    }
  }

  async #proposeEntry(payload: Uint8Array, limit: TimeLimit): Promise<AnyMachineResult> {
    const bytesMax = this.#service.members().length === 1
      ? SINGLE_NODE_COMMAND_BYTES_MAX
      : LIMITS.payloadBytesMax;
    if (payload.length > bytesMax) {
      throw new ApiError("body_too_large", `The command is larger than ${bytesMax} bytes.`);
    }
    try {
      const reply = await this.#service.requests.replyTo(
        limit,
        (requestId, deadlineMs) => ({ kind: "propose", requestId, payload, deadlineMs }),
      );
      invariant(reply.kind === "applied", "the reply to a proposal is its result");
      return reply.result;
    } catch (error) {
      this.#service.monitor.failedProposals++;
      throw error;
    }
  }

  /**
   * Whether the cluster may already use a later machine version than this node has applied, or is
   * about to switch to one, or must switch because the program does not declare the current
   * version.
   */
  get #isVersionUnconfirmed(): boolean {
    const { version, versionMax, versions } = this.#machine;
    if (version === versionMax) return false;
    return !this.#hasCaughtUp || !versions.includes(version) ||
      this.#outdatedMembers().length === 0;
  }

  /**
   * Returns the members that have not reported support for a later machine version, including those
   * that have not reported at all.
   */
  #outdatedMembers(): readonly string[] {
    const { machine: { version }, replica } = this.#options;
    return this.#service.members().map(({ id }) => id)
      .filter((id) => (replica.reports.get(id)?.machineVersionMax ?? 0) <= version);
  }

  /** @throws {ApiError} if the node has no version to propose under by `endMs` */
  async #awaitVersion(endMs: number): Promise<void> {
    const { clock } = this.#options.host;
    const { electionTimeoutMsMin } = this.#options.config.timing;
    // Wait only briefly for the switch, since the leader may be cut off from a member that this
    // node can reach. The current version is used meanwhile.
    const waitEndMs = clock.nowMs() +
      Math.min(electionTimeoutMsMin, (endMs - clock.nowMs()) / 2);
    while (this.#isVersionUnconfirmed) {
      const isUsable = this.#hasCaughtUp && this.#machine.versions.includes(this.#machine.version);
      if (isUsable && clock.nowMs() >= waitEndMs) return;
      if (clock.nowMs() >= endMs) throw this.#versionFailure();
      if (this.#service.isStopping) throw new ApiError("stopping");
      if (this.#hasCaughtUp) await sleep(clock, VERSION_POLL_MS);
      else await this.#catchUp({ timeoutMs: endMs - clock.nowMs() });
    }
  }

  async #catchUp(limit: TimeLimit): Promise<void> {
    try {
      await this.#service.readable(limit);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      throw new ApiError(error.code, error.message, "not_applied");
    }
    this.#hasCaughtUp = true;
  }

  #versionFailure(): ApiError {
    const outdated = this.#outdatedMembers();
    if (outdated.length === 0) return new ApiError("timeout", undefined, "not_applied");
    return new ApiError(
      "members_outdated",
      `The program does not declare version ${this.#machine.version} of its state machine, and a later ` +
        "version takes effect only once all members have connected and declare it. " +
        `Still missing: ${outdated.join(", ")}.`,
    );
  }
}
