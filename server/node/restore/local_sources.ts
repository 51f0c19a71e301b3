// What one member brings to a restore: the backups in its reach, and the store in its data directory.

import { dirname } from "node:path";
import { isCorrupt, type Member, type SnapshotPoint } from "@raftkv/core/raft";
import {
  CorruptLogError,
  type Directory,
  IdentityMismatchError,
  LostLogError,
  type NodeIdentity,
  readRecoveredLog,
} from "@raftkv/storage";
import { peekAtLog } from "@raftkv/storage/replace";
import { type History, listTarget, spansOf, type TargetListing } from "../../backups/catalog.ts";
import { DirectoryTarget } from "../../backups/directory_target.ts";
import { markIn, restoreMarkOf } from "../../backups/new_store.ts";
import { openTargets } from "../../backups/open_targets.ts";
import { readPiece } from "../../backups/replay.ts";
import {
  findHistory,
  historyOfFile,
  noSuchStoreError,
  planRestore,
  RestoreChoiceError,
  type RestorePlan,
  tipOf,
} from "../../backups/restore_plan.ts";
import { describeTargetFailure } from "../../backups/target.ts";
import type { RestoreSource } from "../../config/restore_setting.ts";
import { recoveredMembers } from "../recovered_state.ts";
import type { StartContext } from "../start_mode.ts";
import { byMerit, contradicts, type Offer } from "./agreement.ts";
import type { SettingNames } from "../../config/setting_names.ts";

/** An offer travels in a header, so it has only so many terms. */
const OFFERED_TERMS_MAX = 32;

/** The best backups that a member has: its plan, or else the error that says why it has none. */
export interface Candidate extends Pick<Offer, "fit" | "index" | "isSound" | "source"> {
  readonly history?: History;
  readonly plan?: RestorePlan;
  readonly error?: unknown;
  /** The members that the backups know. */
  readonly members: readonly Member[];
}

/** The store in a data directory. */
export interface Survivor {
  readonly clusterId: string;
  /** No client has written after this index. */
  readonly index: number;
  readonly members: readonly Member[];
}

/** Reads the store in a data directory. One that no node could open has no writes to keep. */
export async function readSurvivor(
  directory: Directory,
  { owner, isQuiet }: {
    readonly owner: NodeIdentity;
    readonly isQuiet: (payload: Uint8Array) => boolean;
  },
): Promise<Survivor> {
  const { clusterId } = owner;
  return await peekAtLog(directory, owner, async (log) => {
    let { index } = log.recovered.base;
    for await (const entries of readRecoveredLog(log)) {
      const isWrite = (entry: typeof entries[number]) =>
        !isCorrupt(entry) && entry.kind === "command" && !isQuiet(entry.payload);
      index = entries.findLast(isWrite)?.index ?? index;
    }
    return { clusterId, index, members: recoveredMembers(log.recovered) ?? [] };
  }).catch((error) => nullIfDamaged(error) ?? { clusterId, index: 0, members: [] });
}

/** Returns null for the error of a damaged data directory, and throws any other. */
export function nullIfDamaged(error: unknown): null {
  const types = [CorruptLogError, LostLogError, IdentityMismatchError];
  if (types.some((type) => error instanceof type)) return null;
  throw error;
}

/** Finds the member's best backups. It rejects only if the start is aborted. */
export async function findCandidate(
  start: StartContext,
  { source, owner }: { readonly source: RestoreSource; readonly owner: NodeIdentity | null },
): Promise<Candidate> {
  const { names } = start.config;
  const lacking = (fit: Offer["fit"], error: unknown) =>
    ({ fit, index: 0, isSound: false, source: null, members: [], error }) as const;
  try {
    const listings = await Array.fromAsync(
      openTargets(start.config.backups, start),
      (target) =>
        listTarget(target).catch((cause) => {
          const reason = describeTargetFailure(cause, names);
          throw new Error(`Cannot read "${target.location}": ${reason}`, { cause });
        }),
    );
    checkNotRestoredBefore(source, { listings, owner, names });
    const histories = source.isFile
      ? [await findFile(start, source.name)]
      : await Array.fromAsync(listings, (listing) => findHistory(listing, source.name));
    const found = histories.filter((history) => history !== null);
    const [best, other] = (await Array.fromAsync(found, (each) => candidateOf(each, source))).sort(
      byMerit,
    );
    if (other !== undefined && contradicts(best!.source, other.source)) {
      throw new RestoreChoiceError(
        `${names.of("backup-dir")} and ${
          names.of("backup-url")
        } have different histories: Remove one`,
      );
    }
    const missing =
      `"${source.name}" is neither a file nor the name of a store, which has 16 hex digits`;
    return best ??
      lacking(
        "none",
        source.isFile ? new RestoreChoiceError(missing) : noSuchStoreError(source, listings),
      );
  } catch (error) {
    start.signal.throwIfAborted();
    return lacking("blocked", error);
  }
}

async function findFile({ host, config }: StartContext, path: string): Promise<History | null> {
  if (await host.disk.list(path).catch(() => null) !== null) {
    throw new RestoreChoiceError(
      `"${path}" is a directory: Set ${config.names.of("backup-dir")} to it, and name a store`,
    );
  }
  const target = new DirectoryTarget(dirname(path), host);
  return await target.sizeBytesOf(path) === null ? null : await historyOfFile(target, path);
}

/**
 * Refuses a value that has begun a store before, and also the latest state of a store that has a
 * successor. Either would bring old data back after a second loss.
 */
function checkNotRestoredBefore(
  source: RestoreSource,
  { listings, owner, names }: {
    readonly names: SettingNames;
    readonly listings: readonly TargetListing[];
    readonly owner: NodeIdentity | null;
  },
): void {
  const isLatest = !source.isFile && source.momentMs === null;
  const mark = restoreMarkOf(source).slice(0, isLatest ? 8 : undefined);
  const isSuccessor = ({ clusterId }: { clusterId: string }) => markIn(clusterId).startsWith(mark);
  const successor = listings.flatMap(({ backups }) => backups).findLast(isSuccessor)?.storeId;
  if (successor === undefined && (owner === null || !isSuccessor(owner))) return;
  const [which, remedy] = successor === undefined
    ? ["in this data directory", `To keep it, remove ${names.of("restore")}`]
    : [successor, `To restore that one, set ${names.of("restore")} to ${successor}`];
  const again = source.isFile
    ? "rename the file"
    : `name a moment that was not restored before, such as ${source.name}@2100-01-01T00:00:00Z for the latest`;
  const moment = source.momentMs === null ? "" : `@${new Date(source.momentMs).toISOString()}`;
  throw new RestoreChoiceError(
    `"${source.name}${moment}" was restored before, as the store ${which}, which may have later writes (see raftkv snapshot list). ` +
      `${remedy}. To go back to the old data, ${again}`,
  );
}

async function candidateOf(history: History, { momentMs }: RestoreSource): Promise<Candidate> {
  const tip = tipOf(history);
  if (tip === undefined) throw history.unreadable.at(-1)!.error;
  const base = history.bases.at(-1)?.header;
  // The piece may be damaged, and the operator may have chosen a moment before it.
  const newest: SnapshotPoint | undefined = "header" in tip
    ? tip.header.point
    : await readPiece(history.target, tip).then(({ point }) => point, () => base?.point);
  const { clusterId } = "header" in tip ? tip.header.identity : tip;
  const terms = newest?.history &&
    { history: { ...newest.history, terms: newest.history.terms.slice(-OFFERED_TERMS_MAX) } };
  const known = {
    history,
    source: newest === undefined ? null : { clusterId, last: newest.last, ...terms },
    members: newest?.configuration.members ?? [],
  };
  const reaches = momentMs !== null &&
    momentMs <= Math.max(tip.timeMs, spansOf(history).at(-1)?.toMs ?? 0);
  try {
    const plan = planRestore(history, momentMs);
    return { ...known, fit: reaches ? "exact" : "older", index: tip.index, isSound: true, plan };
  } catch (error) {
    // Another member may have the same state without a gap. One that cannot be read may be any state.
    const isUnread = history.unreadable.some((unread) => unread.error === error);
    const fit = isUnread ? "blocked" : reaches ? "gap" : "older";
    return { ...known, fit, index: tip.index, isSound: false, error };
  }
}
