// I36: Directories, configurations and peers agree on the identity of each node. An incarnation
// identifies a data directory.
//
// - A node keeps one incarnation for ever, and no other node has it.
// - A configuration that names a member's incarnation names the true one.
// - A node becomes a voter only once the configuration names its incarnation.
// - A link that comes up with an incarnation has that of the peer whose id it uses.
//
// A violation:
// 1. B acknowledges an entry, and then loses its disk.
// 2. B starts on an empty directory, under its old id.
// 3. Its peers accept it as the voter that holds the entry.
//
// Exceptions:
// - The voters of the first configuration need no incarnation in it. It comes from the settings,
//   which name no directories.

import { invariant } from "@raftkv/core";
import { decodeConfiguration } from "@raftkv/core/codec";
import type { Configuration, Entry, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** Checks that each node id belongs to one data directory (I36). */
export class NodeIdentityRule implements Rule {
  readonly #directories = new Map<NodeId, string>();
  /** The voters of the first configuration. It is null until a node has started. */
  #initialVoters: readonly NodeId[] | null = null;

  /** @param committed Entries from before the run. They name directories that may never start. */
  constructor(committed: readonly Entry[] = []) {
    for (const { kind, payload } of committed) {
      if (kind !== "configuration") continue;
      const { voters, members } = decodeConfiguration(payload);
      this.#initialVoters ??= voters;
      for (const { id, incarnation } of members) {
        if (incarnation !== undefined) this.#directories.set(id, incarnation);
      }
    }
  }

  onStarted({ configuration, id, incarnation }: ObservableNode): void {
    this.#initialVoters ??= configuration?.voters ?? [];
    const known = this.#directories.get(id) ?? incarnation;
    const isTaken = [...this.#directories].some(([other, each]) => {
      return other !== id && each === incarnation;
    });
    invariant(
      known === incarnation && !isTaken,
      "I36 identities: a node has one directory, which is no other's",
      () => ({ id, incarnation, known: [...this.#directories] }),
    );
    this.#directories.set(id, incarnation);
  }

  onTold({ id }: ObservableNode, input: NodeInput): void {
    if (input.kind !== "peer_up" || input.incarnation === undefined) return;
    const { incarnation, peer } = input;
    invariant(
      this.#directories.get(peer) === incarnation,
      "I36 identities: whoever links up under a peer's name has that peer's directory",
      () => ({ id, peer, incarnation, directory: this.#directories.get(peer) ?? null }),
    );
  }

  onPersisting({ id }: ObservableNode, { entries }: PersistBatch): void {
    for (const entry of entries) {
      if (entry.kind === "configuration") this.#onConfiguration(id, entry);
    }
  }

  #onConfiguration(id: NodeId, { index, payload, term }: Entry): void {
    const configuration = decodeConfiguration(payload);
    const detail = () => ({ id, index, term, ...configuration });
    for (const member of configuration.members) {
      const { incarnation } = member;
      invariant(
        incarnation === undefined || incarnation === this.#directories.get(member.id),
        "I36 identities: a configuration names the directory that a member has",
        detail,
      );
      invariant(
        incarnation !== undefined || !this.#isNewVoter(configuration, member.id),
        "I36 identities: nobody comes to vote whose directory is not known",
        detail,
      );
    }
  }

  #isNewVoter({ voters }: Configuration, id: NodeId): boolean {
    return voters.includes(id) && this.#initialVoters?.includes(id) === false;
  }
}
