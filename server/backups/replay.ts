// Loads a backup and replays the log after it. `apply` depends on the entries alone, so the result is a
// state that the store once had. Each index and each state hash on the way is checked.

import { createHash } from "node:crypto";
import { ByteWriter } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import type { Entry, LogPosition } from "@raftkv/core/raft";
import type { StateRestorer } from "@raftkv/core/replica";
import { BackupDamagedError, readBackup } from "@raftkv/storage/backup";
import { decodeLogPiece } from "@raftkv/storage/log-piece";
import { type History, spansOf } from "./catalog.ts";
import { chainFrom, type LogPiece } from "./log_chain.ts";
import { planRestore, type RestorePlan, tipOf } from "./restore_plan.ts";
import type { BackupTarget } from "./target.ts";

/** The pieces that are fetched ahead of the replay: at most so many, and about so many bytes. */
const READ_AHEAD = { count: 16, bytes: 16_777_216 };

/** A state machine that a replay can drive. Without `apply`, only the chain is checked. */
export interface ReplayMachine extends Partial<Disposable> {
  /** Begins to load a state. */
  restorer(): StateRestorer;
  /** Applies a command. */
  apply?: ((entry: Entry) => unknown) | undefined;
  /** The hash of all commands so far. */
  readonly stateHash: string;
}

/** The surroundings of a replay. */
interface ReplayOptions<Machine> {
  /** Returns a state machine in its initial state. */
  readonly createMachine: () => Machine;
  /** Awaited after each chunk and each piece, with the bytes so far. It may throw to end the replay. */
  readonly onProgress: (progress: { bytesRead: number; bytesTotal: number }) => unknown;
}

/** A state that was restored into memory. */
interface ReplayedState<Machine> {
  /** The machine that holds it. */
  readonly machine: Machine;
  /** Its last entry. */
  readonly last: LogPosition;
  /** Its date, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The number of entries that were replayed. */
  readonly entries: number;
  /** What the operator should know about it. */
  readonly warnings: readonly string[];
}

/**
 * Restores the state of a plan, without the tokens that its history has revoked since.
 *
 * @param options `tokens`: the `readTokens` of a later state than the plan's target has.
 * @throws {BackupDamagedError} if a file is corrupt, or the replay gives another state than the store had
 */
export async function restoreState<Machine extends ReplayMachine>(
  plan: RestorePlan,
  options: ReplayOptions<Machine> & { readonly tokens?: readonly string[] | null | undefined },
): Promise<ReplayedState<Machine>> {
  const latest = spansOf(plan.history).at(-1)!;
  const isPast = plan.momentMs < latest.toMs;
  // Two states may not fit into memory, so the latest one is replayed first, and freed.
  const tokens = options.tokens ??
    (isPast ? await readTokens(plan.history, { ...options, momentMs: latest.toMs }) : undefined);
  const state = await replay(plan, options);
  const [present, valid] = [tokensOf(state.machine), tokens && new Set(tokens)];
  for (const { name, digest } of present) {
    if (valid?.has(digest) === false) {
      (state.machine as ReplayMachine as KvStateMachine).revokeToken(name);
    }
  }
  const reachesTip = latest.revision >= tipOf(plan.history)!.revision;
  const knowsAll = present.length === 0 || options.tokens || (tokens !== null && reachesTip);
  return knowsAll ? state : { ...state, warnings: [...state.warnings, REVOCATIONS_WARNING] };
}

/** The warning of a restore that could not read the latest state of the store. */
export const REVOCATIONS_WARNING =
  "tokens that were revoked since may be valid again: check raftkv token list";

/**
 * Returns short digests of the tokens that are valid at a moment, or in the latest state; null if
 * damage hides that state. A digest does not help to guess its token.
 */
export async function readTokens(
  history: History,
  options: ReplayOptions<ReplayMachine> & { readonly momentMs: number | null },
): Promise<string[] | null> {
  // A program's own machine has no tokens.
  if (!(options.createMachine() instanceof KvStateMachine)) return [];
  try {
    const { machine } = await replay(planRestore(history, options.momentMs), options);
    const digests = tokensOf(machine).map(({ digest }) => digest);
    machine[Symbol.dispose]?.();
    return digests;
  } catch (error) {
    if (error instanceof BackupDamagedError) return null;
    throw error;
  }
}

function tokensOf(machine: ReplayMachine): { name: string; digest: string }[] {
  const tokens = machine instanceof KvStateMachine ? machine.auth.tokens() : [];
  return tokens.map(({ name, hash }) => ({
    name,
    digest: createHash("sha256").update(hash).digest("base64url").slice(0, 8),
  }));
}

/** Replays a plan. If its backup is corrupt, an older one serves whose log reaches the same state. */
async function replay<Machine extends ReplayMachine>(
  plan: RestorePlan,
  options: ReplayOptions<Machine>,
): Promise<ReplayedState<Machine>> {
  const { history, base, pieces } = plan;
  const machine = options.createMachine();
  try {
    return { machine, warnings: [], ...await replayInto(machine, plan, options) };
  } catch (error) {
    machine[Symbol.dispose]?.();
    const isOfBase = error instanceof BackupDamagedError && error.file === base.path;
    const older = isOfBase ? history.bases[history.bases.indexOf(base) - 1] : undefined;
    const endIndex = (pieces.at(-1) ?? base).index;
    const chain = older
      ? chainFrom(older, history.pieces).filter(({ floor }) => floor < endIndex)
      : [];
    if (!isOfBase || older === undefined || (chain.at(-1) ?? older).index < endIndex) throw error;
    const state = await replay({ ...plan, base: older, pieces: chain }, options);
    return {
      ...state,
      warnings: [`skipped a corrupt backup: ${error.message}`, ...state.warnings],
    };
  }
}

async function replayInto(
  machine: ReplayMachine,
  plan: RestorePlan,
  { onProgress }: Pick<ReplayOptions<unknown>, "onProgress">,
): ReturnType<typeof replayLog> {
  const { history: { target }, base, pieces } = plan;
  const baseBytes = await target.sizeBytesOf(base.path) ?? 0;
  const bytesTotal = pieces.reduce((sum, { sizeBytes }) => sum + sizeBytes, baseBytes);
  let bytesRead = 0;
  const onRead = (bytes: number) => onProgress({ bytesRead: bytesRead += bytes, bytesTotal });
  async function* counted(chunks: AsyncIterable<Uint8Array>) {
    for await (const chunk of chunks) {
      yield chunk;
      await onRead(chunk.length);
    }
  }
  await readBackup(counted(target.get(base.path)), { name: base.path, sink: machine.restorer() });
  return await replayLog(machine, plan, onRead);
}

/**
 * Applies the log of a plan to a machine that holds the plan's backup.
 *
 * @param onRead Awaited after each piece, with its size in bytes.
 * @throws {BackupDamagedError} as `restoreState` does
 */
export async function replayLog(
  machine: ReplayMachine,
  { history: { target }, base, pieces, momentMs }: RestorePlan,
  onRead: (bytes: number) => unknown = () => {},
): Promise<{ last: LogPosition; timeMs: number; entries: number }> {
  let { timeMs, header: { point: { last } } } = base;
  const result = () => ({ last, timeMs, entries: last.index - base.index });
  for await (const [piece, { point, stateHash, entries }] of readPieces(target, pieces)) {
    const damage = (reason: string) =>
      new BackupDamagedError({ file: piece.path, offsetBytes: 0, reason });
    const all = [...entries];
    // The name has the date of the last entry, which corrects the timestamps of a leader.
    const skewMs = piece.timeMs - (all.at(-1)?.timeMs ?? 0);
    if (all.at(-1)?.index !== piece.index) throw damage("It does not end where its name says");
    for (const entry of all) {
      if (entry.index <= last.index) continue;
      if (entry.index !== last.index + 1) throw damage(`It lacks entry ${last.index + 1}`);
      if (entry.timeMs + skewMs > momentMs) return result();
      if (entry.kind === "command") machine.apply?.(entry);
      last = { index: entry.index, term: entry.term };
      timeMs = Math.max(timeMs, entry.timeMs + skewMs);
    }
    if (machine.apply && point.last.index === last.index && machine.stateHash !== stateHash) {
      throw damage("Its replay gives another state than the store had");
    }
    await onRead(piece.sizeBytes);
  }
  return result();
}

/** Reads and checks a piece of the log. */
export async function readPiece(target: BackupTarget, { path }: LogPiece) {
  const bytes = new ByteWriter();
  for await (const chunk of target.get(path)) bytes.raw(chunk);
  return decodeLogPiece(bytes.finish(), path);
}

/** Yields pieces in order, and fetches the next ones meanwhile. */
async function* readPieces(target: BackupTarget, pieces: readonly LogPiece[]) {
  const ahead: ReturnType<typeof readPiece>[] = [];
  let [next, aheadBytes] = [0, 0];
  try {
    for (const piece of pieces) {
      for (
        ;
        next < pieces.length && ahead.length < READ_AHEAD.count && aheadBytes < READ_AHEAD.bytes;
        next++
      ) {
        aheadBytes += pieces[next]!.sizeBytes;
        ahead.push(readPiece(target, pieces[next]!));
        ahead.at(-1)!.catch(() => {});
      }
      aheadBytes -= piece.sizeBytes;
      yield [piece, await ahead.shift()!] as const;
    }
  } finally {
    await Promise.allSettled(ahead);
  }
}
