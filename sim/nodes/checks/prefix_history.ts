// The keys of a prefix at each revision, read from the state machines of all nodes as they apply
// entries. It shares no code with watches, and outlasts compactions and stores.

import type { Key, KvStateMachine } from "@raftkv/core/kv";
import type { VirtualCluster } from "../site/virtual_cluster.ts";

/** One key under the observed prefix, with its value as text. */
export interface ObservedKey {
  /** The key without the prefix. */
  readonly name: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly hasLease: boolean;
}

/** The keys under the observed prefix before and after one revision, as one node applies it. */
export interface PrefixKeysBeforeAndAfter {
  readonly revision: number;
  readonly before: readonly ObservedKey[];
  readonly after: readonly ObservedKey[];
  /**
   * Whether this revision comes from a client's revocation of a lease. An expiry does not count.
   */
  readonly isRevocation: boolean;
}

/** Formats keys with their values and revisions as text. Equal rows give equal text. */
export function describeKeyValueRevisions(
  rows: readonly Pick<ObservedKey, "name" | "value" | "modRevision">[],
): string {
  return rows.map(({ name, value, modRevision }) => `${name}=${value}@${modRevision}`).join(", ");
}

/**
 * Records the keys under a prefix at each revision. It observes only nodes that start after its
 * creation.
 */
export class PrefixHistory {
  /** Called whenever a node applies a revision. */
  onChange: (change: PrefixKeysBeforeAndAfter) => void = () => {};
  readonly #site: VirtualCluster;
  readonly #prefix: string;
  /**
   * The descriptions of the rows at each revision. There can be several, because different stores
   * may have different rows at one revision.
   */
  readonly #seen = new Map<number, Set<string>>();
  readonly #states = new WeakMap<object, KvStateMachine>();

  constructor(site: VirtualCluster, prefix: string) {
    this.#site = site;
    this.#prefix = prefix;
    site.startListeners.push(({ run }, { machine }) =>
      this.#follow(run!, machine as KvStateMachine)
    );
  }

  /** The keys under the prefix in the leader's current state; undefined if there is no leader. */
  get current(): readonly ObservedKey[] | undefined {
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

  #read(state: KvStateMachine, revision: number): readonly ObservedKey[] {
    const range = { start: this.#prefix as Key, end: `${this.#prefix}\xff` as Key };
    const { records } = state.range({ ...range, revision, limit: 1_000, bytesMax: Infinity });
    const rows = records.map(({ key, value, createRevision, modRevision, lease }) => ({
      name: key.slice(this.#prefix.length),
      value: new TextDecoder().decode(value).replaceAll('"', ""),
      createRevision,
      modRevision,
      hasLease: !!lease,
    }));
    this.#seen.set(
      revision,
      (this.#seen.get(revision) ?? new Set()).add(describeKeyValueRevisions(rows)),
    );
    return rows;
  }
}
