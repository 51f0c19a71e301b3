// The leases of a fleet, by the reports of its clients and by the keys in the store.

/** Counts each lost lease once, whether its client or the store tells first. */
export class LeaseLedger {
  /** The key of each client whose lease is not known to be lost. */
  readonly #keys = new Map<string, string>();
  readonly #watching = new Set<string>();
  readonly #lostKeys = new Set<string>();

  /** The number of clients that have a key under a lease, and have begun to watch. */
  get registered(): number {
    return this.#watching.intersection(this.#keys).size;
  }

  /** The number of leases lost so far. */
  get lost(): number {
    return this.#lostKeys.size;
  }

  /** Handles a line of the clients' program. */
  onLine(line: string): void {
    const [change, client = "", key = ""] = line.split(" ");
    if (change === "watching") this.#watching.add(client);
    else if (change === "registered") this.#keys.set(client, key);
    else if (change === "lost") this.#onLost(client, key);
  }

  /** Counts the leases whose keys are gone from the store. */
  async audit(listKeys: () => Promise<ReadonlySet<string>>): Promise<void> {
    // A key that is written during the listing may be missing from it.
    const expected = [...this.#keys];
    const present = await listKeys();
    for (const [client, key] of expected) if (!present.has(key)) this.#onLost(client, key);
  }

  #onLost(client: string, key: string): void {
    this.#lostKeys.add(key);
    if (this.#keys.get(client) === key) this.#keys.delete(client);
  }
}
