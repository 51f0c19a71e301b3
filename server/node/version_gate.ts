// Keeps log entries of a new cluster version away from older releases, which would misread them.

import {
  appliedVersionOf,
  OLDEST_RUNNING_VERSION,
  oldestPeerProtocolFor,
  type Storage,
} from "@raftkv/core";
import type { Entry } from "@raftkv/core/raft";
import type { ReplicaReady } from "@raftkv/core/replica";
import type { ReplicatedMachine } from "./replicated_machine.ts";

/** The storage and the state machine whose versions the gate follows. */
export interface ClusterVersionGateOptions {
  readonly store: Pick<Storage, "stateVersion" | "raiseStateVersion">;
  readonly replicated: Pick<ReplicatedMachine<unknown>, "machine" | "versionSetBy">;
}

/**
 * Tracks the highest cluster version in the log, which may be ahead of the applied state. When it
 * rises, the gate marks the log files and closes links to older peers. An older release skips
 * commands that it does not know, so it must never get `set_version` from a file or a link.
 */
export class ClusterVersionGate {
  readonly #options: ClusterVersionGateOptions;
  readonly #onRaised: () => void;
  #version: number;

  /** @param onRaised Must close the links below {@linkcode ClusterVersionGate.peerVersionMin}. */
  constructor(options: ClusterVersionGateOptions, onRaised: () => void) {
    const { store, replicated } = this.#options = options;
    this.#onRaised = onRaised;
    // New entries have proposal ids even before the state has risen, so the files need this mark now.
    this.#version = Math.max(
      OLDEST_RUNNING_VERSION.state,
      store.stateVersion ?? 0,
      appliedVersionOf(replicated.machine),
    );
    store.raiseStateVersion?.(this.#version);
  }

  /** The oldest version of the peer protocol whose nodes can read the log. */
  get peerVersionMin(): number {
    return oldestPeerProtocolFor(this.#version);
  }

  /** Looks for a higher version in the output of a cycle, before any of it is sent or written. */
  onReady({ persist, sendNow }: Pick<ReplicaReady<unknown>, "persist" | "sendNow">): void {
    // A snapshot brings its version without an entry.
    this.#raise(appliedVersionOf(this.#options.replicated.machine));
    if (persist !== null) this.#read(persist.entries);
    // A leader sends entries before they are in a batch.
    for (const { message } of sendNow) {
      if (message.type === "append_request") this.#read(message.entries);
    }
  }

  #read(entries: readonly Entry[]): void {
    for (const entry of entries) this.#raise(this.#options.replicated.versionSetBy(entry));
  }

  #raise(version: number): void {
    if (version <= this.#version) return;
    this.#version = version;
    this.#options.store.raiseStateVersion?.(version);
    this.#onRaised();
  }
}
