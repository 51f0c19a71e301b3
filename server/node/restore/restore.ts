// The start of a node that has `--restore`. It brings the data directory into the restored cluster, and
// the ordinary start goes on from there. agreement.ts says how the members choose the one that restores.

import { errorMessageOf } from "@raftkv/core";
import { backoffDelayMs } from "@raftkv/core/backoff";
import { KvStateMachine } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import {
  type Directory,
  lockDataDirectory,
  type NodeIdentity,
  openIncarnation,
  openStore,
  readIdentity,
  writeJoining,
} from "@raftkv/storage";
import { writeNewStore } from "@raftkv/storage/create";
import { hasHadSnapshot, moveStoreAside } from "@raftkv/storage/replace";
import { beginNewStore, markIn, restoreMarkOf } from "../../backups/new_store.ts";
import { readTokens, restoreState, REVOCATIONS_WARNING } from "../../backups/replay.ts";
import { RestoreChoiceError } from "../../backups/restore_plan.ts";
import { NODE_ID_DEFAULT, processMemoryLimits } from "../../config/config.ts";
import { ConfigError } from "../../config/config_sources.ts";
import type { RestoreSource } from "../../config/restore_setting.ts";
import { sleep } from "../../host/clock.ts";
import { requireSecretForRestoredTokens } from "../access_checks.ts";
import { createGarbageLimit } from "../garbage_limit.ts";
import type { NodePart } from "../node_parts.ts";
import type { ReplicatedMachine } from "../replicated_machine.ts";
import { ownUrlOf, progressReporter, type StartContext } from "../start_mode.ts";
import { decideRestore, newestOf, type Offer } from "./agreement.ts";
import {
  type Candidate,
  findCandidate,
  nullIfDamaged,
  readSurvivor,
  type Survivor,
} from "./local_sources.ts";
import { type RestoredCluster, type Survey, surveyMembers } from "./survey.ts";

const POLL_BACKOFF = { delayMsBase: 100, delayMsMax: 1_000 };
/** Members that start together miss each other at first, so a wait is reported only after this time. */
const WAIT_REPORT_DELAY_MS = 3_000;

type Machine = Pick<ReplicatedMachine<unknown>, "isQuiet" | "createScratch">;

/**
 * Restores, or waits for the member that does, unless the directory has the state of that restore. It
 * leaves the directory empty if the node has to rejoin a restored cluster that has met it before.
 *
 * @throws {ConfigError} if the restore is refused
 * @throws the error of a target or a backup that cannot be read
 */
export async function restoreIfAsked(start: StartContext, machine: Machine): Promise<void> {
  const { config: { restore: source, dataDirectory: path }, host: { disk: { vfs } }, port } = start;
  if (source === undefined || path === null) return;
  const lock = await lockDataDirectory(path, vfs);
  try {
    const identity = await readIdentity(path, { vfs }).catch(nullIfDamaged);
    const directory = await vfs.createDirectory(path);
    const joined = identity && markIn(identity.clusterId) === restoreMarkOf(source)
      ? identity
      : null;
    // A member that never got the state takes part again, since the one that had it may be lost.
    if (joined && await hasHadSnapshot(directory, joined).catch(nullIfDamaged) !== false) return;
    const owner = joined ? null : identity;
    const survivor = owner && await readSurvivor(directory, { owner, isQuiet: machine.isQuiet });
    const candidate = await findCandidate(start, { source, owner });
    await new Restore(start, { machine, source, directory, candidate, survivor, joined }).run();
  } catch (error) {
    if (!(error instanceof RestoreChoiceError)) throw error;
    throw new ConfigError(start.config.names.sourceOf("restore"), error.message);
  } finally {
    lock.release();
  }
  if (port !== null) port.problem = port.offer = undefined;
}

interface RestoreParts {
  readonly machine: Machine;
  readonly source: RestoreSource;
  readonly directory: Directory;
  readonly candidate: Candidate;
  readonly survivor: Survivor | null;
  /** The directory's place in a cluster of the same restore, if it has one. */
  readonly joined: NodeIdentity | null;
}

/** Thrown to give up a restore whose conditions have changed while it was being prepared. */
class Superseded extends Error {}

/** One member's part in a restore. */
class Restore {
  readonly #start: StartContext;
  readonly #parts: RestoreParts;
  readonly #url: string;
  readonly #offer: Offer;
  /** The URLs at which the old store may still serve. */
  readonly #formerUrls: readonly string[];
  readonly #hasWholeList: boolean;
  readonly #garbageLimit: NodePart;

  constructor(start: StartContext, parts: RestoreParts) {
    const { config, credentials, host, port } = start;
    const { candidate: { fit, index, isSound, source, members }, survivor } = parts;
    const urlsOf = (some: readonly { url: string }[] = []) =>
      some.map(({ url }) => credentials.secured(url));
    const id = config.id ??
      (config.join.length === 0 ? NODE_ID_DEFAULT : host.randomBytes(4).toHex());
    const url = credentials.secured(ownUrlOf(start, id as NodeId));
    const given = [
      ...urlsOf(config.members),
      ...config.join.map((each) => credentials.secured(each)),
    ];
    const former = [urlsOf(survivor?.members), urlsOf(members)];
    // Settings that do not name the node itself are no whole list, so its former peers count too.
    const isWhole = port === null || config.members.length > 0 || given.includes(url);
    const peers = isWhole ? [] : former.findLast((urls) => urls.includes(url)) ?? [];
    const list = [...new Set([url, ...given, ...peers])].sort();
    this.#start = start;
    this.#parts = parts;
    this.#url = url;
    this.#formerUrls = former.flat();
    this.#hasWholeList = isWhole;
    const limits = processMemoryLimits(config, host.resources.memoryLimits());
    this.#garbageLimit = createGarbageLimit(host.resources, limits);
    const known = survivor && { clusterId: survivor.clusterId, index: survivor.index };
    const mark = restoreMarkOf(parts.source);
    this.#offer = {
      mark,
      list,
      id,
      fit,
      index,
      isSound,
      source,
      survivor: known,
      isClaiming: false,
    };
  }

  async run(): Promise<void> {
    const { host: { clock }, signal, port, onEvent } = this.#start;
    const startMs = clock.nowMs();
    let reported = "";
    for (let round = 0;; round++) {
      const found = await this.#look();
      if (found.kind === "restored") return await this.#join(found);
      if (found.kind === "ready") {
        if (this.#offer.isClaiming && await this.#restore(found.offers)) return;
        this.#offer.isClaiming = true;
        continue;
      }
      this.#offer.isClaiming = false;
      if (found.kind === "longer_list") {
        this.#offer.list = found.list;
        continue;
      }
      const { error } = this.#parts.candidate;
      const isBlocked = this.#offer.fit === "blocked";
      const problem = found.reason + (isBlocked ? `. And then: ${errorMessageOf(error)}` : "");
      if (port !== null) port.problem = problem;
      if (problem !== reported && clock.nowMs() - startMs >= WAIT_REPORT_DELAY_MS) {
        onEvent({ kind: "restore_waits", problem: reported = problem });
      }
      this.#publish();
      await sleep(clock, backoffDelayMs(POLL_BACKOFF, round), signal);
    }
  }

  #publish(): void {
    if (this.#offer.list.length === 1) return;
    this.#start.port!.offer = { ...this.#offer };
    this.#start.port!.open({});
  }

  /** Asks the other members. `ready` means that this member is the one to restore. */
  async #look(): Promise<Survey> {
    const { source, candidate, survivor } = this.#parts;
    this.#publish();
    const found = await surveyMembers(this.#start, {
      url: this.#url,
      offer: this.#offer,
      hasWholeList: this.#hasWholeList,
      formerUrls: this.#formerUrls,
      formerClusterIds: [candidate.source?.clusterId, survivor?.clusterId],
    });
    if (found.kind !== "ready") return found;
    const isExplicit = source.isFile || source.momentMs !== null;
    const { names } = this.#start.config;
    const step = decideRestore(found.offers, { url: this.#url, isExplicit, names });
    if (step.kind === "restore") return found;
    if (step.kind === "offer_tokens") {
      this.#offer.tokens = await readTokens(candidate.history!, {
        ...this.#replayOptions,
        momentMs: null,
      });
      return await this.#look();
    }
    if (step.kind === "wait") return { kind: "wait", reason: step.reason };
    // The others get the time to see the same offers, so that all stop with the reason.
    const { host: { clock }, signal } = this.#start;
    if (found.offers.size > 1) await sleep(clock, 2 * POLL_BACKOFF.delayMsMax, signal);
    throw step.kind === "refuse" ? new RestoreChoiceError(step.reason) : candidate.error;
  }

  get #replayOptions() {
    const report = progressReporter(this.#start);
    return {
      createMachine: () => this.#parts.machine.createScratch(this.#start.config),
      onProgress: (progress: Parameters<typeof report>[0]) => {
        report(progress);
        return this.#pause();
      },
    };
  }

  /** Lets the port respond, and keeps the garbage within the node's memory. */
  async #pause(): Promise<void> {
    const { host: { clock, scheduler }, signal } = this.#start;
    this.#garbageLimit.onCycle!(clock.nowMs());
    await scheduler.pause();
    signal.throwIfAborted();
  }

  /** Restores the state, and returns whether that has replaced the old store. */
  async #restore(offers: ReadonlyMap<string, Offer>): Promise<boolean> {
    const { host, onEvent } = this.#start;
    const { candidate: { plan }, directory, source } = this.#parts;
    const [, newest] = newestOf(offers);
    const { machine, last, timeMs, warnings } = await restoreState(plan!, {
      ...this.#replayOptions,
      tokens: newest.tokens,
    });
    using _ = { [Symbol.dispose]: () => machine[Symbol.dispose]?.() };
    const { revision } = machine;
    const auth = machine instanceof KvStateMachine ? machine.auth : undefined;
    const members = Array.from(offers, ([url, { id }]) => ({ id: id as NodeId, url }));
    requireSecretForRestoredTokens(this.#start, { auth, members });
    const clusterId = host.randomBytes(8).toHex() + this.#offer.mark;
    const identity = { clusterId, nodeId: this.#offer.id as NodeId };
    const initial = beginNewStore(machine, {
      identity,
      members,
      last,
      dateMs: host.clock.dateMs(),
    });
    let keptAs: string | null = null;
    try {
      await writeNewStore(
        directory,
        { ...initial, slices: this.#paced(initial.slices) },
        async () => {
          const found = await this.#look();
          const isUnchanged = found.kind === "ready" &&
            members.every(({ id, url }) => found.offers.get(url)?.id === id);
          if (!isUnchanged) throw new Superseded();
          keptAs = await this.#moveAside();
        },
      );
    } catch (error) {
      if (!(error instanceof Superseded)) throw error;
      return this.#offer.isClaiming = false;
    }
    // No backup has the revocations that came after a file, or that only a data directory has.
    const readIndex = newest.tokens ? newest.index : this.#offer.index;
    const mayLackRevocations = source.isFile ||
      offers.values().some(({ index, survivor }) =>
        Math.max(index, survivor?.index ?? 0) > readIndex
      );
    const all = new Set([
      ...warnings,
      ...plan!.base.header.isStale
        ? ["the backup was saved without a majority, and may lack writes"]
        : [],
      ...mayLackRevocations && auth?.tokens().length ? [REVOCATIONS_WARNING] : [],
    ]);
    onEvent({ kind: "restored", revision, timeMs, keptAs, warnings: [...all] });
    return true;
  }

  async *#paced(
    slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    for await (const slice of slices) {
      yield slice;
      await this.#pause();
    }
  }

  /** Takes the node's place in the restored cluster, if that has not met it yet. */
  async #join({ clusterId, members }: RestoredCluster): Promise<void> {
    const { disk: { vfs }, randomBytes } = this.#start.host;
    const { directory: { path }, joined } = this.#parts;
    if (clusterId === joined?.clusterId) {
      const own = await openIncarnation(path, { vfs, randomBytes });
      const known = members.find(({ id }) => id === joined.nodeId)?.incarnation;
      if (known === undefined || known === own) return;
    }
    await this.#moveAside();
    const nodeId = members.find(({ url, incarnation }) => url === this.#url && !incarnation)?.id;
    if (nodeId === undefined) return;
    await writeJoining(path, this.#offer.list.filter((url) => url !== this.#url), { vfs });
    await (await openStore(path, { clusterId, nodeId, vfs, randomBytes, lock: { release() {} } }))
      .close();
  }

  async #moveAside(): Promise<string | null> {
    const suffix = `.before-${this.#start.host.clock.dateMs()}`;
    return await moveStoreAside(this.#parts.directory, suffix) ? suffix : null;
  }
}
