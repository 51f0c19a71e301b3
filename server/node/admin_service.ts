// Serves administrative requests. Each becomes an input of the replica, and ends with its reply.

import { ADD_SECRET_STEPS, ApiError, type TypeOf } from "@raftkv/core/api";
import { invariant } from "@raftkv/core";
import type { NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { DNS_LOOKUP_MS_MAX } from "@raftkv/transport";
import { askProcessId, RESPONSE_TRANSFER_ALLOWANCE_MS } from "../membership/members_client.ts";
import {
  checkMembersFitInSnapshot,
  membershipFailureOf,
  transferFailureOf,
} from "../service/requests/refusals.ts";
import type {
  AdminService,
  BackupCaptureOptions,
  Membership,
  MembershipChangeRequest,
  NewLeader,
  ProcessProbeResult,
  StoreView,
  TimeLimit,
} from "../service/services.ts";
import type { NodeService } from "./node_service.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

/** The time within which a process must respond at its URL, not counting the DNS lookup. */
const URL_PROBE_TIMEOUT_MS = 1_000;

interface NodeAdminOptions<Result> extends NodeServiceOptions<Result> {
  /** Prepares a snapshot that an operator has asked for, and returns the time that is left. */
  readonly beforeSnapshot?: (limit: TimeLimit) => Promise<TimeLimit>;
}

/** Administers a node with any state machine. */
export class NodeAdmin<Result> implements AdminService {
  readonly #service: NodeService<Result>;
  readonly #options: NodeAdminOptions<Result>;
  readonly #closed = new AbortController();

  constructor(service: NodeService<Result>, options: NodeAdminOptions<Result>) {
    this.#service = service;
    this.#options = options;
  }

  /** Aborts the pending requests to other nodes. */
  close(): void {
    this.#closed.abort(new ApiError("stopping"));
  }

  async runAt(url: string, limit: TimeLimit): Promise<ProcessProbeResult> {
    const { signal } = this.#closed;
    const timeoutMs = Math.min(limit.timeoutMs, URL_PROBE_TIMEOUT_MS);
    const lookupMsMax = Math.min(
      limit.timeoutMs - timeoutMs - RESPONSE_TRANSFER_ALLOWANCE_MS,
      DNS_LOOKUP_MS_MAX,
    );
    return await askProcessId(url, { ...this.#options, timeoutMs, lookupMsMax, signal });
  }

  async changeMembership(
    { change, expectedIndex }: MembershipChangeRequest,
    limit: TimeLimit,
  ): Promise<Membership> {
    checkMembersFitInSnapshot(this.#service.members(), [...change.add, ...change.move]);
    const [first, ...others] = this.#service.members();
    // After a restart, a node without a directory has forgotten its vote and could vote twice. A node
    // with a directory has an incarnation in its first entry.
    if (change.add.length > 0 && others.length === 0 && first?.incarnation === undefined) {
      const message = "The only member keeps its data in memory and cannot add others.";
      throw new ApiError("change_in_progress", message);
    }
    const { guard } = this.#service;
    if (change.add.length > 0 && !guard.isOpen && !guard.hasSecret) {
      const message = `A cluster with tokens needs a secret to add a member: ${ADD_SECRET_STEPS}.`;
      throw new ApiError("invalid_argument", message);
    }
    const reply = await this.#service.requests.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "change_membership",
      requestId,
      change,
      expectedIndex,
      deadlineMs,
    }));
    if (reply.kind === "membership_refused") throw membershipFailureOf(reply.reason);
    invariant(reply.kind === "membership_changed", "a membership change has the matching reply");
    const { index, configuration } = reply;
    return { index, isCommitted: true, configuration };
  }

  async transferLeadership(target: NodeId | null, limit: TimeLimit): Promise<NewLeader> {
    const reply = await this.#service.requests.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "transfer_leadership",
      target,
      answer: { requestId, deadlineMs },
    }));
    if (reply.kind === "transfer_refused") throw transferFailureOf(reply.reason, target);
    invariant(
      reply.kind === "leadership_transferred",
      "a leadership transfer has the matching reply",
    );
    return reply;
  }

  async capture(options: BackupCaptureOptions): Promise<StoreView> {
    await this.#service.readable(options);
    const { replica, replicated: { machine, backupSlices } } = this.#options;
    const captured = replica.capture(backupSlices);
    if (captured !== null) {
      return { ...captured, revision: machine.revision, storeId: this.#service.storeId };
    }
    throw new ApiError("no_leader", "The node is installing a snapshot: try another node.");
  }

  async takeSnapshot(limit: TimeLimit): Promise<SnapshotMeta> {
    const rest = await this.#options.beforeSnapshot?.(limit) ?? limit;
    const reply = await this.#service.requests.replyTo(rest, (requestId, deadlineMs) => ({
      kind: "take_snapshot",
      requestId,
      deadlineMs,
    }));
    invariant(reply.kind === "snapshot_taken", "a snapshot request has the matching reply");
    return reply.meta;
  }

  async compareContents(limit: TimeLimit): Promise<TypeOf<"ContentComparison">> {
    if (this.#options.replicated.hashContents === undefined) {
      const message = "The members of a program's state machine compare only commands and results.";
      throw new ApiError("invalid_argument", message);
    }
    const reply = await this.#service.requests.replyTo(
      limit,
      (requestId, deadlineMs) => ({ kind: "compare_contents", requestId, deadlineMs }),
    );
    invariant(
      reply.kind === "contents_compared",
      "a comparison of contents has the matching reply",
    );
    return { index: reply.index, sides: reply.sides.map((members) => ({ members })) };
  }
}
