// Checks a store that begins with the directories of an earlier release. Its first leader appends
// the rise: the entry that raises the state to the oldest running version or later.
//
// I53: Only an entry raises the version, and the rise precedes all new commands. The recorded
// entries give the state that the old release has computed.
//
// I95: The recorded keys, leases, roles and tokens are still there after the rise, and after the
// faults. All members then have a running version and equal contents.
//
// A violation:
// 1. A node saves a snapshot at version 2, and restarts.
// 2. It raises the version while it loads that snapshot.
// 3. It applies the next recorded entry with the meaning of version 11, which breaks I53.
//
// Exceptions:
// - A recorded lease and its keys may be gone if the lease had less than an hour left.
// - Strays are not checked, and neither is a store that replaces the recorded one.

import { isDeepStrictEqual } from "node:util";
import { OLDEST_RUNNING_VERSION, runRemainingSteps } from "@raftkv/core";
import { KEY_FIRST, type KvStateMachine, versionSetBy } from "@raftkv/core/kv";
import type { Entry } from "@raftkv/core/raft";
import { TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { Recording } from "./recording.ts";

/** No run lasts this long, so a lease with so much time left does not expire. */
const LASTING_LEASE_MS_MIN = 3_600_000;

/** Whether an entry raises the state to a version at which a cluster runs. */
export function isRise(entry: Entry): boolean {
  return versionSetBy(entry) >= OLDEST_RUNNING_VERSION.state;
}

/** Whether a state has a version at which a cluster runs. */
export function hasRisen({ version }: KvStateMachine): boolean {
  return version >= OLDEST_RUNNING_VERSION.state;
}

/** Observes the state machines of a recorded store. It must be created before a node starts. */
export class RiseChecker {
  readonly #site: VirtualCluster;
  readonly #recording: Recording;
  readonly #states = new WeakMap<NodeRun, KvStateMachine>();
  #riseIndex = Infinity;

  constructor(site: VirtualCluster, recording: Recording) {
    this.#site = site;
    this.#recording = recording;
    const { store } = site;
    site.startListeners.push((machine, parts) => {
      if (site.store !== store || machine.isStray) return;
      this.#follow(machine, parts.machine as KvStateMachine);
    });
  }

  /** Whether any node has applied the rise. */
  get isRiseCommitted(): boolean {
    return this.#riseIndex < Infinity;
  }

  /** Returns the state of a machine's node; undefined while it is down or starting. */
  stateOf({ run }: Machine): KvStateMachine | undefined {
    return run === null ? undefined : this.#states.get(run);
  }

  /** Waits until the members have equal contents, and checks that these include the recording. */
  async checkMembers(): Promise<void> {
    const site = this.#site;
    const members = [...site.members];
    const describe = (machine: Machine) => {
      const state = this.stateOf(machine);
      if (state === undefined || !hasRisen(state)) return `${machine.name} has not risen`;
      return `version ${state.version}, contents ${runRemainingSteps(state.hashContents())}`;
    };
    const agree = () => {
      const views = members.map(describe);
      return views.every((view) => view === views[0] && view.startsWith("version"));
    };
    if (!await site.world.until(agree, TIME_TO_SERVE_MS_MAX)) {
      return site.world.fail("recorded", [...members.map(describe), site.describe()].join("\n"));
    }
    for (const machine of members) this.#checkContents(machine, this.stateOf(machine)!);
  }

  #follow(machine: Machine, state: KvStateMachine): void {
    const run = machine.run!;
    this.#states.set(run, state);
    const apply = state.apply.bind(state);
    state.apply = (entry) => {
      if (!run.process.isAlive) return apply(entry);
      const wasRisen = hasRisen(state);
      this.#checkVersionBefore(machine, { entry, state });
      const result = apply(entry);
      if (entry.index === this.#recording.stateIndex) this.#checkReplay(machine, state);
      if (!wasRisen && hasRisen(state)) {
        this.#riseIndex = Math.min(this.#riseIndex, entry.index);
        this.#checkContents(machine, state);
      }
      return result;
    };
  }

  #checkVersionBefore(
    { name }: Machine,
    { entry, state }: { readonly entry: Entry; readonly state: KvStateMachine },
  ): void {
    const { world } = this.#site;
    const applies = `${name} applies entry ${entry.index} at version ${state.version}`;
    if (hasRisen(state) !== entry.index > this.#riseIndex) {
      const rise = this.isRiseCommitted
        ? `the rise is entry ${this.#riseIndex}`
        : "no rise is known";
      world.fail("rise", `${applies}, and ${rise}`);
    }
    const isNew = entry.index > this.#recording.entries.at(-1)!.index;
    if (isNew && !hasRisen(state) && !isRise(entry)) {
      world.fail("rise", `${applies}, which is a new command before the rise`);
    }
  }

  #checkReplay({ name }: Machine, { version, stateHash }: KvStateMachine): void {
    const { state } = this.#recording;
    if (version === state.version && stateHash === state.stateHash) return;
    this.#site.world.fail(
      "rise",
      `${name} replays the log to version ${version} and hash ${stateHash}, ` +
        `and the backup has version ${state.version} and hash ${state.stateHash}`,
    );
  }

  #checkContents({ name }: Machine, state: KvStateMachine): void {
    const found = lastingItemsOf(state);
    for (const [item, recorded] of lastingItemsOf(this.#recording.state)) {
      if (isDeepStrictEqual(found.get(item), recorded)) continue;
      const problem = found.has(item) ? "has changed" : "lacks";
      this.#site.world.fail("recorded", `${name} ${problem} the recorded ${item}`);
    }
  }
}

/** Returns what a state holds, by a description of each item. It leaves out what expires soon. */
function lastingItemsOf(state: KvStateMachine): ReadonlyMap<string, unknown> {
  const leases = state.leaseIds(0, Infinity).map((id) => state.lease(id)!)
    .filter(({ leftMs }) => leftMs >= LASTING_LEASE_MS_MIN);
  const all = { start: KEY_FIRST, end: null, limit: Infinity, bytesMax: Infinity };
  const records = state.range(all).records
    .filter(({ lease }) => !lease || leases.some(({ id }) => id === lease));
  return new Map<string, unknown>([
    ...records.map((record) => [`key ${JSON.stringify(record.key)}`, record] as const),
    ...leases.map(({ id, ttlMs, keys }) => [`lease ${id}`, { ttlMs, keys }] as const),
    ...state.auth.roles().map((role) => [`role ${role.name}`, role] as const),
    ...state.auth.tokens().map((token) => [`token ${token.name}`, token] as const),
  ]);
}
