// The programs that use a store while faults and procedures happen.

import type { Site } from "../site/site.ts";
import type { Dice } from "../world/dice.ts";
import { Process } from "../world/process.ts";
import { denoKvClient } from "./deno_kv_client.ts";
import { EtcdClient } from "./etcd_client.ts";
import { Ledger, type LedgerState, type Watched } from "./ledger.ts";
import { nativeClient } from "./native_client.ts";
import { PlainClient } from "./plain_client.ts";
import { QuietWatch } from "./quiet_watch.ts";
import { Registers } from "./registers.ts";
import {
  attempt,
  attemptWithLeader,
  type Destination,
  destinationOf,
  hasMetOtherStore,
  hasStayedUp,
  machineOf,
  type User,
} from "./request.ts";
import { Failure, type FencedWrite, type Program, type StoreClient } from "./store_client.ts";

interface ClientKind {
  readonly create: (program: Program) => StoreClient;
  /** The share of its programs that know only one node. */
  readonly oneNodeShare: number;
}

/** One program of each row runs at a time. */
const CLIENTS: readonly ClientKind[] = [
  { create: (program) => nativeClient(program, "WebSocket"), oneNodeShare: 0.3 },
  { create: (program) => nativeClient(program, "HTTP"), oneNodeShare: 0.6 },
  { create: (program) => new PlainClient(program), oneNodeShare: 1 },
  { create: (program) => new PlainClient(program), oneNodeShare: 1 },
  { create: (program) => new EtcdClient(program), oneNodeShare: 1 },
  { create: denoKvClient, oneNodeShare: 0.3 },
];

/** The mean number of requests after which a program gives way to a new one, with present addresses. */
const REQUESTS_OF_A_PROGRAM = 12;

/** The time after the last fault in which a watch must catch up, or end. */
const DRAIN_MS_MAX = 40_000;

interface OpenWatch {
  readonly user: User;
  readonly destination: Destination | null;
  readonly end: AbortController;
  /** The revision of its last message. */
  revision: number;
}

/** Sends requests through every interface, and judges the answers. */
export class Workload {
  readonly ledger: Ledger;
  /** The number of requests that have succeeded. */
  answered = 0;
  /** The requests that have not ended. */
  readonly open = new Set<{ readonly what: string }>();
  readonly #site: Site;
  readonly #name: string;
  readonly #dice: Dice;
  readonly #registers: Registers;
  readonly #users: (User | undefined)[] = [];
  readonly #processes: Process[] = [];
  /** The writes under each lock. */
  readonly #fenced = new Map<string, FencedWrite[]>();
  readonly #watches = new Set<OpenWatch>();
  #quietWatch: QuietWatch | null = null;
  #isStormOver = false;

  /** @param name A word that no other workload of the run has. */
  constructor(site: Site, name: string) {
    this.#site = site;
    this.#name = name;
    this.#dice = site.world.diceFor(`workload ${name}`);
    this.ledger = new Ledger(site.world, `${name}/ledger/`);
    this.#registers = new Registers(site.world);
  }

  /** Lets a random program send a random request. */
  async act(): Promise<void> {
    const user = this.#drawUser();
    if (this.#quietWatch === null && user.client instanceof EtcdClient && !this.#isStormOver) {
      this.#startQuietWatch(user);
    }
    const action = this.#dice.pick(this.#actions)!;
    const request = { what: `a request of ${user.name}, begun at ${this.#site.world.nowMs} ms` };
    this.open.add(request);
    await action(user);
    this.open.delete(request);
  }

  /** Ends each watch once it has delivered the writes that are acknowledged by now. */
  endWatches(): void {
    this.#isStormOver = true;
    for (const watch of this.#watches) this.#site.world.spawn(() => this.#drain(watch));
    this.#site.world.spawn(async () => await this.#quietWatch?.drain(this.ledger.revision));
  }

  /** Ends all programs. */
  end(): void {
    for (const process of this.#processes) process.kill({ isPowerCut: false });
  }

  /** Checks all that the clients were told against the final state. */
  judge(state: LedgerState): void {
    const { world } = this.#site;
    this.ledger.judge(state);
    this.#registers.judge();
    for (const [lock, writes] of this.#fenced) {
      writes.sort((a, b) => a.revision - b.revision).forEach((write, at) => {
        const last = writes[at - 1] ?? write;
        if (last.token < write.token) world.hit("a lock changes hands");
        if (last.token <= write.token) return;
        world.fail("fencing", `Two held the lock of ${lock}: ${JSON.stringify([last, write])}`);
      });
    }
  }

  readonly #actions: readonly ((user: User) => Promise<void>)[] = ([
    [8, (user: User) => this.#write(user)],
    [3, (user: User) => this.#read(user)],
    [4, (user: User) => this.#useRegister(user)],
    [1, (user: User) => this.#count(user)],
    [4, (user: User) => this.#countStale(user)],
    [1, (user: User) => this.#watch(user)],
    [1, (user: User) => this.#lock(user)],
  ] as const).flatMap(([weight, action]) => Array(weight).fill(action));

  #drawUser(): User {
    const dice = this.#dice;
    const { world, network, machines } = this.#site;
    const row = Math.floor(dice.between(0, CLIENTS.length));
    const known = this.#users[row];
    if (known !== undefined && !dice.chance(1 / REQUESTS_OF_A_PROGRAM)) return known;
    const { create, oneNodeShare } = CLIENTS[row]!;
    const process = new Process(world, `10.1.0.${row + 1}`);
    const number = this.#processes.push(process);
    const urls = dice.shuffled(machines).map(({ url }) => url);
    const program: Program = {
      network,
      process,
      dice: world.diceFor(`program ${this.#name} ${number}`),
      endpoints: dice.chance(oneNodeShare) ? urls.slice(0, 1) : urls,
      timeoutMs: Math.round(dice.logUniform(800, 5_000)),
    };
    const client = create(program);
    const at = program.endpoints.length === 1 ? ` at ${new URL(urls[0]!).hostname}` : "";
    return this.#users[row] = { name: `c${number} (${client.name}${at})`, client, program };
  }

  async #write(user: User): Promise<void> {
    const write = this.ledger.begin(user.name, user.client.keyspace);
    const { key, value } = write;
    const request = { user, what: `put ${key}`, isWrite: true };
    const result = await attemptWithLeader(this.#site, request, () => user.client.put(key, value));
    write.end = result instanceof Failure ? result.outcome : result;
    if (!(result instanceof Failure)) this.#onAnswer(result);
  }

  async #read(user: User): Promise<void> {
    const write = this.ledger.recent(user.client.keyspace, this.#dice);
    if (write === undefined) return;
    const known = { ...write };
    const request = { user, what: `get ${write.key}` };
    const found = await attemptWithLeader(this.#site, request, () => user.client.get(write.key));
    if (found instanceof Failure) return;
    this.ledger.check(known, found);
    if (found !== null) write.readRevision = found.revision;
    this.#onAnswer(found?.revision);
  }

  async #useRegister(user: User): Promise<void> {
    const { client, name } = user;
    const key = `${this.#name}/register`;
    const isWrite = this.#dice.chance(0.5);
    const { value, end } = this.#registers.begin(client.keyspace, { client: name, isWrite });
    const answer = await attemptWithLeader(
      this.#site,
      { user, what: isWrite ? `put ${key}` : `get ${key}`, isWrite },
      async () => {
        if (!isWrite) return (await client.get(key))?.value ?? 0;
        await client.put(key, value);
        return value;
      },
    );
    if (answer instanceof Failure) {
      return end({ kind: answer.outcome === "unknown" ? "unknown" : "failed" });
    }
    end({ kind: "answered", answer });
    this.#onAnswer();
  }

  async #count(user: User): Promise<void> {
    const { client, name } = user;
    if (client.count === undefined) return;
    const { prefix, revision: least } = this.ledger;
    const request = { user, what: "count" };
    const result = await attemptWithLeader(
      this.#site,
      request,
      () => client.count!(prefix, "linearizable"),
    );
    if (result instanceof Failure) return;
    if (result.revision < least) {
      this.#site.world.fail(
        "fresh",
        `${name} read revision ${result.revision} after ${least} was known`,
      );
    }
    this.ledger.counts.push({ by: name, ...result });
    this.#onAnswer(result.revision);
  }

  async #countStale(user: User): Promise<void> {
    const { client, name } = user;
    if (client.count === undefined) return;
    const site = this.#site;
    const checkRevision = this.#pastCheckOf(user);
    const destination = destinationOf(site, user);
    const isOwed = destination?.machine.past.isKept === true && destination.machine.isHealthy;
    const request = { user, what: "stale count" };
    const result = await attempt(site, request, () => client.count!(this.ledger.prefix, "stale"));
    const hasStayed = destination !== null && hasStayedUp(site, destination);
    if (result instanceof Failure) {
      if (isOwed && hasStayed && destination.machine.isHealthy && result.code === "no_leader") {
        site.world.fail(
          "time",
          `${name} is refused the state that the node had: ${result.message}`,
        );
      }
      return;
    }
    if (hasStayed) destination.run.hasServedState = true;
    if (hasStayed && isOwed && destination.run.status?.leaderId === null) {
      site.world.hit("a restarted node serves a stale read without a leader");
    }
    checkRevision(result.revision);
    this.ledger.counts.push({ by: name, ...result });
    this.#onAnswer();
  }

  async #watch(user: User): Promise<void> {
    const { client, name, program } = user;
    if (client.watch === undefined) return;
    const checkRevision = this.#pastCheckOf(user);
    const end = new AbortController();
    const watch: OpenWatch = {
      user,
      destination: destinationOf(this.#site, user),
      end,
      revision: 0,
    };
    this.#watches.add(watch);
    program.process.after(this.#dice.logUniform(300, 10_000), () => {
      if (!this.#isStormOver) end.abort(OVER);
    });
    await attempt(this.#site, { user, what: "watch" }, async () => {
      let watched: Watched | undefined;
      try {
        for await (const message of client.watch!(this.ledger.prefix, end.signal)) {
          if (hasMetOtherStore(this.#site, user)) break;
          watch.revision = message.revision;
          if (message.kind === "put") watched!.events.push(message);
          else if (message.kind === "progress") {
            watched!.progress.push({ revision: message.revision, count: watched!.events.length });
          } else {
            // The real client may name the revision of a write of its own instead of "now".
            if (client.isPlain) checkRevision(message.revision);
            watched = { by: name, startRevision: message.revision, events: [], progress: [] };
            this.ledger.watches.push(watched);
          }
        }
      } catch (error) {
        if (error !== OVER) throw error;
      }
      return watched?.events.length;
    });
    this.#watches.delete(watch);
  }

  /** Starts the one watch that lasts through the whole storm, if the store compacts in this run. */
  #startQuietWatch({ program }: User): void {
    if (this.#site.plan.historyRevisions === null) return;
    const prefix = `${this.#name}/quiet/`;
    const process = new Process(this.#site.world, program.process.address);
    this.#processes.push(process);
    // The clients of etcd cannot tell two stores apart.
    process.mayDial = (to) =>
      [...this.#site.machines].some(({ address, nodeId, isStray }) =>
        address === to && nodeId !== null && !isStray
      );
    const watch = new QuietWatch(this.#site, { program: { ...program, process }, prefix });
    this.#quietWatch = watch;
    this.#site.world.spawn(() => watch.run());
  }

  async #drain(watch: OpenWatch): Promise<void> {
    const site = this.#site;
    const { user: { name, client, program }, destination } = watch;
    const due = this.ledger.lastRevisionIn(client.keyspace);
    const hasNode = () => {
      if (hasMetOtherStore(site, watch.user)) return false;
      // A plain client may not notice that its node is gone.
      if (client.isPlain) return destination !== null && hasStayedUp(site, destination);
      // The real one finds another, but waits 15 s at each address that is silent.
      const isInTime = program.endpoints.length === 1 || site.network.silent.size <= 1;
      return isInTime && [...site.members].some(({ url }) => program.endpoints.includes(url));
    };
    const isDone = () => watch.revision >= due || !this.#watches.has(watch) || !hasNode();
    if (!await site.world.until(isDone, DRAIN_MS_MAX)) {
      site.world.fail(
        "watch",
        `The watch of ${name} stands at revision ${watch.revision} of ${due}`,
      );
    }
    watch.end.abort(OVER);
  }

  async #lock(user: User): Promise<void> {
    const { client, program } = user;
    if (client.withLock === undefined) return;
    const lock = client.isPlain ? "etcd" : "the client";
    const writes = this.#fenced.get(lock) ?? [];
    this.#fenced.set(lock, writes);
    const keep = (write: FencedWrite | null) => {
      if (write !== null && !hasMetOtherStore(this.#site, user)) writes.push(write);
    };
    const holdMs = this.#dice.logUniform(10, 2_500);
    await attempt(this.#site, { user, what: "lock" }, () =>
      client.withLock!(async (write) => {
        keep(await write());
        await program.process.wait(holdMs);
        keep(await write());
      }));
  }

  /** Returns a check that a revision is not older than what the user's node had before its start. */
  #pastCheckOf(user: User): (revision: number) => void {
    const machine = machineOf(this.#site, user);
    const past = machine?.past;
    const least = past?.revision ?? 0;
    return (revision) => {
      // Another directory may have come to the address meanwhile.
      if (revision >= least || machineOf(this.#site, user)?.past !== past) return;
      const evidence =
        `${user.name} was shown revision ${revision}, and ${machine?.name} owes ${least}`;
      this.#site.world.fail("time", evidence);
    };
  }

  /** Counts a success. `revision` is one that every later linearizable read must reach. */
  #onAnswer(revision = 0): void {
    this.answered++;
    this.ledger.revision = Math.max(this.ledger.revision, revision);
  }
}

const OVER = new Error("The watch is over");
