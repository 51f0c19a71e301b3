// The simulated cluster of a scenario, with its clients and its recorder.

import { errorMessageOf } from "@raftkv/core";
import {
  type BatchId,
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  type NodeId,
  POSITION_ZERO,
  type RaftTiming,
  type Term,
} from "@raftkv/core/raft";
import {
  BaseCluster,
  CALM_NETWORK,
  memberOf,
  ModelStorage,
  type NodeObserver,
} from "@raftkv/sim/cluster";
import type { Frame } from "../record/frame.ts";
import { Recorder } from "../record/recorder.ts";
import { safetyFailureTextOf } from "../record/summary.ts";
import { Clients } from "./clients.ts";
import { labelOfWrite, Register } from "./register.ts";
import type { ScenarioClusterSetup } from "./scenario.ts";

// Messages, syncs and timeouts are closer together than in production, so that all can be seen.
const NETWORK_DELAY_MS = 20;
const DISK_SYNC_MS = 12;
const TIMING: RaftTiming = {
  heartbeatMs: 100,
  electionTimeoutMsMin: 400,
  electionTimeoutMsMax: 800,
};

const SINGLE_ENTRY_FLOW_CONTROL = {
  ...DEFAULT_FLOW_CONTROL,
  appendBytesMax: 1,
  inFlightMessagesMax: 1,
};

/**
 * The simulated cluster with its clients and recorder. It keeps running after an invariant is
 * violated, so that the user can see the consequences.
 */
export class World {
  readonly cluster: BaseCluster<unknown>;
  readonly recorder: Recorder;
  readonly clients: Clients;
  #harm: string | null = null;

  /** Builds the cluster and starts its nodes. */
  constructor(
    { voters, learners = [], term = 0, isOneByOne, snapshotLogBytesMin = 1_000 }:
      ScenarioClusterSetup,
  ) {
    // With an index, the cluster counts as founded, so that a majority wins even the first election.
    const all = {
      ...configurationOf(([...voters, ...learners] as NodeId[]).map(memberOf)),
      index: POSITION_ZERO.index,
    };
    this.cluster = new BaseCluster<unknown>({
      seed: 1,
      createMachine: () => new Register(),
      timing: TIMING,
      network: { ...CALM_NETWORK, delayMsMin: NETWORK_DELAY_MS, delayMsMax: NETWORK_DELAY_MS },
      windows: isOneByOne ? SINGLE_ENTRY_FLOW_CONTROL : DEFAULT_FLOW_CONTROL,
      snapshotLogBytesMin,
    }, {
      configuration: {
        ...all,
        voters: all.voters.filter((id) => voters.includes(id)),
        learners: all.voters.filter((id) => learners.includes(id)),
      },
      // With this fixed random number, a crash always loses the batch that is not synced.
      createStorage: (_, parts) =>
        new ModelStorage({ ...parts, syncMs: () => DISK_SYNC_MS, random: () => 0.5 }),
      wrapChecker: (checker) => this.#reporting(checker),
    });
    this.recorder = new Recorder(this.cluster, {
      labelOf: labelOfWrite,
      appliedOf: ({ machine }) => {
        const { value, revision } = machine as Register;
        return revision === 0 ? null : `x=${value}`;
      },
    });
    this.clients = new Clients(this.cluster, this.recorder);
    const hardState = { term: term as Term, votedFor: null };
    for (const { id, disk } of this.cluster.nodes) {
      disk.append({ ticket: 0 as BatchId, hardState, entries: [], repairs: [] });
      this.cluster.start(id);
    }
  }

  /** Runs the next event of the queue. Returns its frame, or null if nothing visible happened. */
  step(): Frame | null {
    return this.record(() => this.cluster.queue.step());
  }

  /** Runs an event and returns its frame. A node whose own assertion fails stops, as in production. */
  record(event: () => void): Frame | null {
    try {
      event();
    } catch (error) {
      const id = this.recorder.activeId;
      if (id === undefined) throw error;
      this.#onViolation(error);
      this.recorder.note({ kind: "violation", text: `${id} fails an assertion and stops.` });
      this.cluster.crash(id);
    }
    const frame = this.recorder.capture();
    if (frame === null) return null;
    if (this.#harm !== null) return { ...frame, harm: this.#harm };
    const harm = this.#harm = this.clients.harm ?? safetyFailureTextOf(frame);
    if (harm === null) return frame;
    return { ...frame, harm, notes: [...frame.notes, { kind: "violation", text: harm }] };
  }

  /** Wraps each hook of the checker, so that it reports a violation instead of throwing it. */
  #reporting(checker: NodeObserver): NodeObserver {
    return new Proxy(checker, {
      get: (_, hook: keyof NodeObserver) => (...args: unknown[]) => {
        if (this.recorder.isViolated || !(hook in checker)) return;
        try {
          Reflect.apply(checker[hook], checker, args);
        } catch (error) {
          this.#onViolation(error);
        }
      },
    });
  }

  #onViolation(error: unknown): void {
    const message = errorMessageOf(error);
    this.recorder.onViolation(message.split(": {")[0]!);
  }
}
