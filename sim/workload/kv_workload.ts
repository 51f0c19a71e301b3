// The key-value workload of the simulator. A run (`../run/`) uses `KV` to create the state machines
// and the clients.
//
// During the run, the clients send random requests (`generator.ts`) and follow watches, while
// recorders note the history, the log and the clocks. `settle` then stops the retries, and waits
// for short leases to expire. Finally, `judge` passes all records to `checkHistory` in
// `../history/`, and returns the violations.

import {
  type CommandResult,
  encodeCommand,
  type KvReader,
  KvStateMachine,
  STATE_VERSIONS,
  VOUCHED,
} from "@raftkv/core/kv";
import type { Random } from "@raftkv/core";
import type { StateMachine } from "@raftkv/core/replica";
import { randomLogUniform } from "../clock/chance.ts";
import { SIMULATION_START_DATE_MS } from "../clock/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import {
  checkHistory,
  DEFAULT_LIMITS,
  type HistoryAccount,
  HistoryRecorder,
  type JournalEntry,
  type KvAnswer,
  type KvRequest,
  LEASE_LATE_MS_MAX,
  type ReferenceExpiry,
  timelinePage,
  type TrueTime,
} from "../history/mod.ts";
import type { Marks } from "../observe/marks.ts";
import type { Violation, Workload, WorkloadKind, WorkloadOptions } from "../run/workload.ts";
import {
  COMMAND_COVERAGE_MARKS,
  coverageMarksOfEntry,
  SIZE_LIMIT_COVERAGE_MARKS,
} from "./command_marks.ts";
import {
  type Action,
  actionsWithout,
  CROWD_OUT_RESPONSE_ACTION,
  FILL_STORE_ACTION,
  performRandomAction,
  randomWatchScope,
  withRandomlyBoostedWeights,
} from "./generator.ts";
import {
  ClientRequestDispatcher,
  LEASE_READ_MARKS,
  QUOTA_REFUSAL_MARK,
  readPages,
} from "./client_requests.ts";
import { TrueTimeRecorder } from "./clock_recorder.ts";
import { startJanitor } from "./janitor.ts";
import { ACCOUNTS_RANGE, ALL_KEYS_RANGE, keyOf } from "./keyspace.ts";
import { KvClient, type SharedClientKnowledge } from "./kv_client.ts";
import { LogRecorder } from "./log_recorder.ts";
import { VersionAndQuotaChecker } from "./report_rules.ts";
import { LARGE_REQUEST_BUDGET_BYTES, RandomSizeSource } from "./sizes.ts";
import { DEPOSED_LEADER_READ_MARK, StaleReadProber } from "./stale_read_prober.ts";
import { Watcher } from "./watcher.ts";

/** The key-value workload. `marks` lists the situations that a batch of runs must reach. */
export const KV: WorkloadKind<CommandResult> = {
  name: "kv",
  marks: [
    "a client never learned what became of its write",
    "an answer was given again",
    "an answer was given again by another leader",
    "a session was forgotten",
    "a session that never was is refused",
    "a read was asked for under one leader and answered under another",
    DEPOSED_LEADER_READ_MARK,
    LEASE_READ_MARKS.lease,
    LEASE_READ_MARKS.quorum,
    "the past was compacted by hand",
    "a comparison failed",
    "the past was read",
    "a lease was renewed",
    "a lease ran out",
    "a lease ran out under another leader than it was last renewed under",
    "a renewal was refused",
    "a lock was taken again",
    "a write was refused because its lock was lost",
    "a watch went on at another node",
    "a watch came to a node that was behind it",
    "a watch was told that the past is compacted",
    "a deadline passed",
    QUOTA_REFUSAL_MARK,
    ...COMMAND_COVERAGE_MARKS,
    ...SIZE_LIMIT_COVERAGE_MARKS,
  ],
  stateVersion: STATE_VERSIONS.latest,
  createMachine: () => new KvStateMachine(),
  summaryOf: (machine) => summarizeStoreState(machine as KvStateMachine),
  create: (options) => new KvWorkload(options),
  probe: () => ENCODED_PROBE_PUT,
};

const ENCODED_PROBE_PUT = encodeCommand({
  kind: "commit",
  operations: [{
    kind: "put",
    key: keyOf("probe"),
    value: new Uint8Array(0),
    encoding: "bytes",
  }],
});

class KvWorkload implements Workload {
  readonly #world: Cluster<CommandResult>;
  readonly #random: Random;
  readonly #marks: Marks;
  readonly #recorder: HistoryRecorder<KvRequest, KvAnswer>;
  readonly #logRecorder: LogRecorder;
  readonly #clocks: TrueTimeRecorder;
  readonly #actions: readonly Action[];
  readonly #requests: ClientRequestDispatcher;
  readonly #sharedState: SharedClientKnowledge = {
    revision: 1,
    leases: [],
    credentials: [],
    lastRetryable: null,
  };
  readonly #clients: readonly KvClient[];
  readonly #watchers: Watcher[] = [];
  readonly #prober: StaleReadProber;
  #quietUntilMs = 0;
  #settledMs = Infinity;
  #leasesAreLeft = false;

  constructor(
    { world, random, marks, isHeavy = false, isTight = false }: WorkloadOptions<CommandResult>,
  ) {
    this.#world = world;
    this.#random = random;
    this.#marks = marks;
    this.#recorder = new HistoryRecorder(() => world.queue.nowMs);
    const recorder = this.#recorder;
    const unused = OPTIONAL_REQUEST_GROUPS.filter(() => random() < 0.5).flat();
    const actions = [
      ...actionsWithout(unused),
      ...isTight ? [FILL_STORE_ACTION, CROWD_OUT_RESPONSE_ACTION] : [],
    ];
    this.#actions = isHeavy ? withRandomlyBoostedWeights(actions, random) : actions;
    const hasCaller = isTight || !unused.includes("auth");
    const caller = hasCaller ? { credential: VOUCHED.root, address: "", requestId: "" } : null;
    const logRecorder = this.#logRecorder = new LogRecorder(world, [ENCODED_PROBE_PUT]);
    this.#requests = new ClientRequestDispatcher({
      world,
      random,
      marks,
      recorder,
      logRecorder,
      caller,
      isTight,
    });
    this.#prober = new StaleReadProber({ world, random, marks, requests: this.#requests });
    this.#clocks = new TrueTimeRecorder(world);
    for (const each of [logRecorder, this.#clocks, new VersionAndQuotaChecker(world)]) {
      world.witnesses.add(each);
    }
    if (isTight) startJanitor(world, this.#requests);
    const shared = {
      random,
      marks,
      hasCaller,
      requests: this.#requests,
      sharedState: this.#sharedState,
      sizes: new RandomSizeSource(random, isHeavy ? LARGE_REQUEST_BUDGET_BYTES : 0),
      dateMs: () => SIMULATION_START_DATE_MS + Math.floor(world.queue.nowMs),
    };
    this.#clients = Array.from({ length: 2 + Math.floor(random() * 5) }, (_, at) => {
      const home = world.nodes[at % world.nodes.length]!.id;
      return new KvClient({ ...shared, name: `c${at + 1}`, home });
    });
  }

  get openCount(): number {
    return this.#requests.openCount + (this.#leasesAreLeft ? 1 : 0);
  }

  get answeredCount(): number {
    return this.#requests.answeredCount;
  }

  begin(): void {
    this.#prober.begin();
    for (const client of this.#clients) {
      client.openSession();
      this.#watch(client);
    }
  }

  act(): void {
    const { nowMs } = this.#world.queue;
    if (nowMs < this.#quietUntilMs) return;
    if (this.#random() < ALL_CLIENTS_PAUSE_PROBABILITY) {
      this.#quietUntilMs = nowMs + randomLogUniform(this.#random, { least: 1_000, most: 12_000 });
      return;
    }
    const client = this.#clients[Math.floor(this.#random() * this.#clients.length)]!;
    if (client.isBusy) return;
    if (this.#watchers.length < WATCHERS_MAX && this.#random() < NEW_WATCH_PROBABILITY) {
      this.#watch(client);
    } else performRandomAction(client, this.#actions);
  }

  settle(): void {
    this.#prober.settle();
    this.#requests.settle();
    this.#settledMs = this.#world.queue.nowMs;
    this.#leasesAreLeft = true;
    this.#awaitLeases();
  }

  judge(final: StateMachine<unknown>): readonly Violation[] {
    const history = this.#recorder.operations;
    const account = this.#account(final);
    const { findings, undecided, leasesExpired, deadlinesPassed } = checkHistory(account, LIMITS);
    for (const mark of account.journal.flatMap(coverageMarksOfEntry)) this.#marks.hit(mark);
    if (deadlinesPassed > 0) this.#marks.hit("a deadline passed");
    if (leasesExpired.length > 0) this.#marks.hit("a lease ran out");
    if (leasesExpired.some((expiry) => hasLeaseExpiredInLaterTerm(expiry, account.journal))) {
      this.#marks.hit("a lease ran out under another leader than it was last renewed under");
    }
    const [first] = findings;
    if (first !== undefined) {
      const evidence = findings.map((each) => `${each.rule}: ${each.evidence}`).join("\n\n");
      return [{ invariant: first.rule, evidence, page: timelinePage(history, findings) }];
    }
    return undecided.map((evidence) => ({ invariant: "I23 every history is decided", evidence }));
  }

  #account(final: StateMachine<unknown>): HistoryAccount & { readonly journal: JournalEntry[] } {
    const history = this.#recorder.operations;
    const machine = final as KvStateMachine;
    const holdings = this.#clients.flatMap(({ locks }) => locks.holdings).map((taken) => {
      const { invoked, ended } = history[taken.operation]!;
      return { ...taken, invoked, ended: ended! };
    });
    const journal = this.#logRecorder.journal(history);
    return {
      history,
      journal,
      watches: this.#watchers.map((watcher) => watcher.finish(final)),
      holdings,
      fencedWrites: this.#clients.flatMap(({ locks }) => locks.writes),
      totals: [{ ...ACCOUNTS_RANGE, total: 0n }],
      finalRecords: readPages(machine, { ...ALL_KEYS_RANGE, limit: Infinity }),
      finalAuth: machine.auth,
      trueTime: this.#trueTime(),
      systemClocks: this.#clocks,
    };
  }

  /**
   * Returns the simulator's true times for the check of leases. A lease may end early only if a
   * wall clock, which timestamps the log entries, has jumped. A wrong system clock does not allow
   * that.
   */
  #trueTime(): TrueTime {
    return {
      trueMsOf: (entry) => this.#clocks.trueMsOf(entry),
      clocksAreRight: this.#world.nodes.every(({ clock }) => clock.isWallRight),
      calmSinceMs: this.#settledMs,
      endMs: this.#world.queue.nowMs,
    };
  }

  #watch(client: KvClient): void {
    const pauseMs = randomLogUniform(this.#random, { least: 30, most: 3_000 });
    const name = `${client.name}.w${this.#watchers.length + 1}`;
    const plan = { ...randomWatchScope(client), name, pauseMs };
    const moment = () => this.#recorder.moment();
    const options = { world: this.#world, random: this.#random, marks: this.#marks, moment };
    this.#watchers.push(new Watcher(plan, options));
  }

  /**
   * Keeps the run going until the open requests have ended, and the short leases have had time to
   * expire. Clients no longer renew leases, so the check can then report a lease that is overdue.
   */
  #awaitLeases(): void {
    const { queue } = this.#world;
    const [leader] = this.#world.leaders();
    const machine = leader === undefined ? null : this.#world.node(leader.id).machine;
    const reader = machine as unknown as KvReader | null;
    const left = reader?.leaseIds(0, Infinity);
    const areLong = left?.every((id) => reader!.lease(id)!.ttlMs > LEASE_EXPIRY_WAIT_MS_MAX);
    const waitMs = left?.length === 0 ? 0 : areLong ? LEASE_LATE_MS_MAX : LEASE_EXPIRY_WAIT_MS_MAX;
    if (this.#requests.openCount === 0 && queue.nowMs - this.#settledMs > waitMs) {
      this.#leasesAreLeft = false;
      return;
    }
    queue.after(200, () => this.#awaitLeases());
  }
}

/** Returns the counters and settings of a store, without reading its records. */
function summarizeStoreState(machine: KvStateMachine): object {
  const { size, pastSize, compactRevision, version, memory, quotaBytes, nextDeadlineMs, auth } =
    machine;
  const leases = machine.leaseIds(0, 16).map((id) => [id, machine.expireAtMs(id)]);
  const access = [auth.isEnabled, auth.isAudited, auth.roles(), auth.tokens()];
  return {
    size,
    pastSize,
    compactRevision,
    version,
    memory,
    quotaBytes,
    nextDeadlineMs,
    leases,
    access,
    etcdCompactRevision: machine.etcdCompactRevision,
  };
}

/** Whether a lease was granted or last renewed in an earlier term than that in which it ran out. */
function hasLeaseExpiredInLaterTerm(
  { lease, index }: ReferenceExpiry,
  journal: readonly JournalEntry[],
): boolean {
  const begun = journal.findLast(({ index: at, result }) => {
    const isBegun = result.kind === "lease_granted" || result.kind === "lease_renewed";
    return at < index && isBegun && result.lease === lease;
  });
  const ended = journal.find((entry) => entry.index === index);
  return begun !== undefined && ended !== undefined && begun.term < ended.term;
}

/**
 * The options of `checkHistory`. They require no minimum of activity, because a short run may have
 * little. The coverage marks show whether a whole batch of runs has tested enough.
 */
const LIMITS = { ...DEFAULT_LIMITS, minimum: { commands: 0, reads: 0 } };

/**
 * Groups of request kinds. A run omits each group with probability 1/2, and sends more of the rest.
 */
const OPTIONAL_REQUEST_GROUPS = [
  ["auth"],
  ["atomic_write"],
  ["etcd_txn", "etcd_lease_grant", "etcd_compact", "raise_revision"],
] as const;

/** The probability that, instead of an action, all clients pause for 1 to 12 seconds. */
const ALL_CLIENTS_PAUSE_PROBABILITY = 1 / 150;
const NEW_WATCH_PROBABILITY = 1 / 50;
const WATCHERS_MAX = 10;
const LEASE_EXPIRY_WAIT_MS_MAX = 16_000;
