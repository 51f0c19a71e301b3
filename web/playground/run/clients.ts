// The clients of the register, and the record of what each was told.

import type { LogIndex } from "@raftkv/core/raft";
import type { BaseCluster, RequestEnd, SimulatedNode } from "@raftkv/sim/cluster";
import type { ClientRequest } from "../record/frame.ts";
import type { Recorder } from "../record/recorder.ts";
import { latestAcknowledgedWrite } from "../record/summary.ts";
import { describeRequestOutcome, requestName } from "../record/wording.ts";
import { decodeWrite, encodeWrite, type Register } from "./register.ts";

const TIMEOUT_MS = 5_000;

/** The simulated clients, which write and read the register `x`. Every write uses a new value. */
export class Clients {
  /** Describes the first linearizable read that missed a write acknowledged before the read began. */
  harm: string | null = null;
  readonly #cluster: BaseCluster<unknown>;
  readonly #recorder: Recorder;
  #lastValue = 0;

  constructor(cluster: BaseCluster<unknown>, recorder: Recorder) {
    this.#cluster = cluster;
    this.#recorder = recorder;
  }

  /** Sends a write of the next unused value to a node, and returns that value. */
  write({ id }: SimulatedNode<unknown>): number {
    const value = ++this.#lastValue;
    const finish = this.#begin({ kind: "write", node: id, value });
    const onEnd = (end: RequestEnd<unknown>) => {
      if (end.kind === "applied") {
        return finish({
          outcome: "ok",
          index: end.index,
          holders: this.#holders(end.index, value),
        });
      }
      const reason = end.kind === "failed" ? end.reason : "unknown";
      finish({
        outcome: reason === "unknown" || reason === "timeout" ? "unknown" : "failed",
        reason,
      });
    };
    this.#cluster.propose(id, encodeWrite(value), { timeoutMs: TIMEOUT_MS, onEnd });
    return value;
  }

  /** Sends a linearizable read to a node. */
  read(node: SimulatedNode<unknown>): void {
    const expected = latestAcknowledgedWrite(this.#recorder.requests);
    const finish = this.#begin({ kind: "read", node: node.id, value: 0 });
    const onEnd = (end: RequestEnd<unknown>) => {
      if (end.kind !== "readable") {
        return finish({ outcome: "failed", reason: "reason" in end ? end.reason : end.kind });
      }
      const { value, revision: index } = node.machine as Register;
      finish({ outcome: "ok", value, index });
      if (expected === undefined || index >= expected.index) return;
      this.#recorder.onViolation(
        "I24 a read sees every write that was acknowledged before it began",
      );
      this.harm ??=
        `Stale read: ${node.id} returned x=${value} after x=${expected.value} was acknowledged.`;
    };
    this.#cluster.read(node.id, { timeoutMs: TIMEOUT_MS, onEnd });
  }

  /** Reads `x` directly from a node's state machine, without contacting other nodes. */
  readStale(node: SimulatedNode<unknown>): void {
    const finish = this.#begin({ kind: "stale-read", node: node.id, value: 0 });
    if (!node.isUp || node.isPaused) return finish({ outcome: "failed", reason: "no answer" });
    if (!node.replica!.hasState) return finish({ outcome: "failed", reason: "not caught up" });
    const { value, revision: index } = node.machine as Register;
    finish({ outcome: "ok", value, index });
  }

  #begin(
    start: Pick<ClientRequest, "kind" | "node" | "value">,
  ): (end: Partial<ClientRequest>) => void {
    const recorder = this.#recorder;
    const at = recorder.requests.length;
    const request: ClientRequest = { ...start, outcome: "waiting", index: 0, holders: [] };
    recorder.requests = [...recorder.requests, request];
    return (end) => {
      const ended = { ...request, ...end };
      recorder.requests = recorder.requests.with(at, ended);
      recorder.note({
        kind: "client",
        text: `${requestName(ended)}: ${describeRequestOutcome(ended)}.`,
      });
    };
  }

  #holders(index: LogIndex, value: number): string[] {
    return this.#cluster.nodes.filter(({ disk }) => {
      const entry = disk.recover().entries.find((each) => each.index === index);
      return disk.snapshotIndex >= index ||
        (entry?.kind === "command" && decodeWrite(entry.payload) === value);
    }).map(({ id }) => id);
  }
}
