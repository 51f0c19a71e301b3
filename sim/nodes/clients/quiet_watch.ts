// A watch of etcd's API on keys that seldom change. Like Go's client, it resumes after the last response that
// it got, on any node.

import type { Site } from "../site/site.ts";
import { EtcdClient } from "./etcd_client.ts";
import type { Ledger, Watched } from "./ledger.ts";
import { attempt, type Destination, destinationOf, hasStayedUp, type User } from "./request.ts";

/** Follows some keys of a ledger through compactions and restarts. The ledger judges what it was told. */
export class QuietWatch {
  readonly #site: Site;
  readonly #user: User;
  readonly #ledger: Ledger;
  /** Ends the present connection. */
  #leave = new AbortController();
  #isDraining = false;
  #watched: Watched | null = null;
  /** The revision after which it resumes. */
  #revision = 0;
  #destination: Destination | null = null;

  constructor(site: Site, { user, ledger }: { readonly user: User; readonly ledger: Ledger }) {
    this.#site = site;
    this.#user = user;
    this.#ledger = ledger;
  }

  /** Watches until the watch is drained. After a cancellation it starts again. */
  async run(): Promise<void> {
    const { program } = this.#user;
    while (!this.#isDraining) {
      const endpoints = program.dice.shuffled(this.#site.machines).map(({ url }) => url).slice(
        0,
        1,
      );
      const client = new EtcdClient({ ...program, endpoints });
      const user = { name: "the quiet watcher", client, program: { ...program, endpoints } };
      this.#destination = destinationOf(this.#site, user);
      const leave = this.#leave = new AbortController();
      // A client would not notice a power cut otherwise.
      program.process.after(program.dice.logUniform(1_000, 8_000), () => {
        if (!this.#isDraining) leave.abort();
      });
      await attempt(this.#site, { user, what: "watch" }, () => this.#follow(client));
      this.#destination = null;
      await program.process.wait(RETRY_MS);
    }
  }

  /** Checks that a node which stays up tells it a recent revision, and ends it. */
  async drain(): Promise<void> {
    const site = this.#site;
    const destination = this.#destination;
    this.#isDraining = true;
    const due = this.#ledger.revision - site.plan.historyRevisions! / 2;
    const isDone = () =>
      this.#revision >= due || destination === null || destination !== this.#destination ||
      !hasStayedUp(site, destination);
    if (!await site.world.until(isDone, DRAIN_MS_MAX)) {
      site.world.fail("watch", `The quiet watch would resume at ${this.#revision}, before ${due}`);
    }
    this.#leave.abort();
  }

  async #follow(client: EtcdClient): Promise<void> {
    const { signal } = this.#leave;
    // Of the keys, which are numbered, this has 3, 30 to 39, and few others.
    const prefix = `${this.#ledger.prefix}3`;
    let isResumed = this.#watched !== null;
    const messages = isResumed
      ? client.resume(prefix, { after: this.#revision, signal })
      : client.watch(prefix, signal);
    for await (const message of messages) {
      const { revision } = message;
      if (message.kind === "start" && isResumed) continue;
      if (this.#watched === null) {
        const by = "the quiet watcher";
        this.#watched = { by, prefix, startRevision: revision, events: [], progress: [] };
        this.#ledger.watches.push(this.#watched);
      }
      const { startRevision, events, progress } = this.#watched;
      if (message.kind === "put") events.push(message);
      if (message.kind === "progress") progress.push({ revision, count: events.length });
      if (isResumed && this.#revision > startRevision + 2 * this.#site.plan.historyRevisions!) {
        this.#site.world.hit("a quiet watch resumes after its start was compacted");
      }
      isResumed = false;
      this.#revision = revision;
    }
    this.#watched = null;
  }
}

const RETRY_MS = 100;
/** The time after the last fault in which it must have been told. */
const DRAIN_MS_MAX = 40_000;
