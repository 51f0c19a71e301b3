// I92: A registration writes only a key that is missing or that it has created. Nobody revokes its
// lease while it is open. Once the faults have ended, its key is listed: it exists with a lease.
// After the registration is closed, the key is gone.
//
// A violation:
// 1. The key of a registration is deleted.
// 2. Another program creates that key.
// 3. The registration, which has seen only the deletion, writes its own value.
//
// Exceptions:
// - Of several registrations of one key, any one may be listed.
// - A key may be left to expire if its close took long. The revocation may have run out of time.
// - The creator of a key is known by the key and its create revision. Two stores may share both.
// - `../clients/fleet.ts` lists the programs that need not be listed.

import type { World } from "../world/world.ts";
import type { ObservedKey, PrefixKeysBeforeAndAfter } from "./prefix_history.ts";

/**
 * Checks the writes and lease revocations of the client's `register` (I92). It recognizes each
 * registration by its value, which is unique.
 */
export class RegistrationWriteChecker {
  readonly #world: World;
  /** Whether each registration is still open, by its value. */
  readonly #isOpen = new Map<string, boolean>();
  /** The values with which the keys were created, by key name and create revision. */
  readonly #creators = new Map<string, Set<string>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Records that a registration begins. */
  open(value: string): void {
    this.#isOpen.set(value, true);
  }

  /** Records that a registration is about to be closed, or that its program dies. */
  end(value: string): void {
    this.#isOpen.set(value, false);
  }

  /** Whether a row has the value of a registration that has ended. */
  isLeftOver({ value }: ObservedKey): boolean {
    return this.#isOpen.get(value) === false;
  }

  /** Whether a row has a lease, and the value of an open registration. */
  isListed({ value, hasLease }: ObservedKey): boolean {
    return hasLease && this.#isOpen.get(value) === true;
  }

  /**
   * Returns the values with which a key was created. There can be several, from different stores.
   */
  creatorsOf({ name, createRevision }: ObservedKey): Set<string> {
    const id = `${name} ${createRevision}`;
    if (!this.#creators.has(id)) this.#creators.set(id, new Set());
    return this.#creators.get(id)!;
  }

  /**
   * Checks that a revision neither lets a registration overwrite another's key, nor revokes the
   * lease of an open registration.
   */
  onChange({ revision, before, after, isRevocation }: PrefixKeysBeforeAndAfter): void {
    for (const row of after.filter(({ modRevision }) => modRevision === revision)) {
      const creators = this.creatorsOf(row);
      if (row.createRevision === revision) creators.add(row.value);
      else if (!this.#isOpen.has(row.value)) continue;
      else if (creators.has(row.value)) this.#world.hit("a registration undoes an edit");
      else {
        const evidence = `${row.value} has overwritten ${row.name} of ${[
          ...creators,
        ]} at ${revision}`;
        this.#fail(evidence);
      }
    }
    if (!isRevocation) return;
    const gone = before.filter(({ name }) => !after.some((row) => row.name === name));
    for (const { value } of gone.filter((row) => this.isListed(row))) {
      this.#fail(`The lease of ${value} is revoked at ${revision}, while it is open`);
    }
  }

  #fail(evidence: string): void {
    this.#world.fail("registration", evidence);
  }
}
