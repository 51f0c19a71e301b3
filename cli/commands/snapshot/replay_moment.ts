// Brings a moment of a target into memory, as a node with `--restore` does. It only reads the target.

import { DecodeError } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import {
  findHistory,
  planRestore,
  type ReplayMachine,
  RESTORE_SETTING,
  type RestorePlan,
  restoreState,
  storeNamesIn,
} from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import type { Sink } from "../../context.ts";
import { UsageError } from "../../failures.ts";
import { BYTES_PER_MB, ProgressBar } from "../../terminal/progress.ts";
import type { LoadedState } from "./backup_file.ts";
import { readTarget, severalStoresFailure, unknownStoreFailure } from "./backup_target.ts";
import { type OpaqueMachineState, storeOrCustomMachineRestorer } from "./saved_machine.ts";

/** A moment of a target in memory. */
interface ReplayedMoment extends LoadedState {
  /** The name of its store or history. */
  readonly store: string;
  /** Its date, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The number of entries after its backup. */
  readonly entries: number;
  /** Whether `machine` lacks those entries, because only a program can apply them. */
  readonly isBehind: boolean;
  readonly warnings: readonly string[];
}

/** Replays the moment that `--store` names, or the latest state of the target's only store. */
export async function replayMoment(
  invocation: Invocation<never, "store">,
  location: string,
): Promise<ReplayedMoment> {
  const text = invocation.flags.get("store");
  const source = text === undefined ? undefined : RESTORE_SETTING.parse(text);
  if (source === null || source?.isFile) {
    const example = "5e1f09c3a7d24b68@2027-01-04T09:30:00Z";
    throw new UsageError(
      `Cannot read --store: Expected STORE[@MOMENT], as in ${example}: "${text}"`,
    );
  }
  const contents = await readTarget(invocation, location);
  const [name, other] = source === undefined ? storeNamesIn(contents) : [source.name];
  if (other !== undefined) throw severalStoresFailure(location, contents.stores);
  const history = await findHistory(contents, name!);
  if (history === null) throw unknownStoreFailure(contents, name!);
  const plan = planRestore(history, source?.momentMs ?? null);
  const state = await replayWithProgress(plan, invocation.context.stderr);
  const { machine, last, entries } = state;
  const isStore = machine instanceof KvStateMachine;
  // A past moment loses the tokens that were revoked since, so it too changes as the target grows.
  const tokens = isStore ? machine.auth.tokens().map(({ hash }) => hash) : [];
  const fingerprint = JSON.stringify([machine.storeId, last, machine.stateHash, tokens]);
  return { ...state, store: history.name, fingerprint, isBehind: !isStore && entries > 0 };
}

async function replayWithProgress(plan: RestorePlan, sink: Sink) {
  const bar = new ProgressBar(sink);
  const startedMs = performance.now();
  const replay = <Machine extends ReplayMachine>(createMachine: () => Machine) =>
    restoreState(plan, {
      createMachine,
      onProgress({ bytesRead: bytes, bytesTotal }) {
        const [count, elapsedMs] = [
          Math.floor(bytes / BYTES_PER_MB),
          performance.now() - startedMs,
        ];
        bar.paint({ count, unit: "MB", bytes, bytesTotal, elapsedMs });
      },
    });
  try {
    return await replay(() => new KvStateMachine());
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // It may be the state of a program's own machine. If not, the first error stands.
    const refuse = () => {
      throw error;
    };
    let saved: OpaqueMachineState;
    const restorer = () =>
      storeOrCustomMachineRestorer({ push: refuse, finish: refuse }, (state) => saved = state);
    return { ...await replay(() => ({ restorer, stateHash: "" })), machine: saved! };
  } finally {
    await bar.clear();
  }
}
