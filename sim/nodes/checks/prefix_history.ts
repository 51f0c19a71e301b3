// The keys of a prefix at each revision, read from the state machines of all nodes as they apply entries.
// It shares no code with watches, and outlasts compactions and stores.

import type { Key, KvStateMachine } from "@raftkv/core/kv";
import type { VirtualCluster } from "../site/virtual_cluster.ts";

/** A key whose value is a text. */
export interface Row {
  /** The key without the prefix. */
  readonly name: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly hasLease: boolean;
}

/** One revision, as one node applies it. */
export interface Change {
  readonly revision: number;
  readonly before: readonly Row[];
  readonly after: readonly Row[];
  /** Whether a client has revoked a lease. An expiry is no revocation. */
  readonly isRevocation: boolean;
}

/** Returns rows as a text, which is equal for equal rows. */
export function describeRows(rows: readonly Pick<Row, "name" | "value" | "modRevision">[]): string {
  return rows.map(({ name, value, modRevision }) => `${name}=${value}@${modRevision}`).join(", ");
}

/** Observes the nodes that start from now on. */
export class PrefixHistory {
  /** Called whenever a node applies a revision. */
  onChange: (change: Change) => void = () => {};
  readonly #site: VirtualCluster;
  readonly #prefix: string;
  /** Different stores may have different rows at one revision. */
  readonly #seen = new Map<number, Set<string>>();
  readonly #states = new WeakMap<object, KvStateMachine>();

  constructor(site: VirtualCluster, prefix: string) {
    this.#site = site;
    this.#prefix = prefix;
    site.onStateMachine = (run, state) => this.#follow(run, state as KvStateMachine);
  }

  /** The rows of the leader; undefined if there is none. */
  get current(): readonly Row[] | undefined {
    const run = this.#site.leader?.run;
    const state = run && this.#states.get(run);
    return state ? this.#read(state, state.revision) : undefined;
  }

  /** Returns the descriptions of the rows that any store has had at a revision. */
  at(revision: number): readonly string[] {
    return [...this.#seen.get(revision) ?? []];
  }

  #follow(run: object, state: KvStateMachine): void {
    this.#states.set(run, state);
    let rows = this.#read(state, state.revision);
    let known = state.revision;
    const apply = state.apply.bind(state);
    state.apply = (entry) => {
      // A snapshot may have replaced the state.
      if (state.revision !== known) rows = this.#read(state, state.revision);
      const first = state.revision + 1;
      const result = apply(entry);
      const revokedAt = result.kind === "lease_revoked" && result.deleted > 0 ? result.revision : 0;
      const from = Math.max(first, state.compactRevision);
      for (let revision = from; revision <= state.revision; revision++) {
        const before = rows;
        rows = this.#read(state, revision);
        this.onChange({ revision, before, after: rows, isRevocation: revision === revokedAt });
      }
      known = state.revision;
      return result;
    };
  }

  #read(state: KvStateMachine, revision: number): readonly Row[] {
    const range = { start: this.#prefix as Key, end: `${this.#prefix}\xff` as Key };
    const { records } = state.range({ ...range, revision, limit: 1_000, bytesMax: Infinity });
    const rows = records.map(({ key, value, createRevision, modRevision, lease }) => ({
      name: key.slice(this.#prefix.length),
      value: new TextDecoder().decode(value).replaceAll('"', ""),
      createRevision,
      modRevision,
      hasLease: !!lease,
    }));
    this.#seen.set(revision, (this.#seen.get(revision) ?? new Set()).add(describeRows(rows)));
    return rows;
  }
}
