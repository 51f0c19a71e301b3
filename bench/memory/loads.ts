// The loads of the memory benchmark, and the machines that they run on.

import { burst, overHttp1, overHttp2, overWebSocket } from "./burst.ts";
import { DOCUMENTS, type KeyKind, SESSIONS } from "./keys.ts";
import { fillWithDocuments, overwriteLargeKey, overwriteSmallKeys } from "./log.ts";
import type { Settings } from "./member.ts";
import { ordinary } from "./ordinary.ts";
import type { Site } from "./site.ts";
import { slowBackups, storm } from "./storm.ts";
import { fillAndInstall, refresh } from "./turnover.ts";

type Step = (site: Site) => Promise<void>;

/** The settings of the nodes, their work, and what bounds their memory. */
export interface Load extends Settings {
  readonly steps: readonly Step[];
  /** Whether the members are copies of the example app. */
  readonly isApp?: boolean;
  /** Whether the rule includes its term for bursts of large requests. */
  readonly hasBursts?: boolean;
  /** Whether the rule includes its term for backups beside heavy writes. */
  readonly hasBackups?: boolean;
  /** The share of `memoryMiB` that a node may use, if that is less than the rule allows. */
  readonly memoryPartMax?: number;
  /** Whether the cluster is restored from a backup in the end. */
  readonly isRestored?: boolean;
}

/** The explicit quotas of the manual's table, by the memory of the machine, both in MiB. */
export const ORDINARY_QUOTAS: ReadonlyMap<number, number> = new Map([
  [460, 60],
  [512, 72],
  [1_024, 224],
  [2_048, 448],
]);

/** The same for `examples/replicated_app` on 460 MiB. */
export const APP_QUOTA_MIB = 56;

const burstOver = (open: typeof overHttp1): Step => async (site) =>
  await burst((await site.leader()).url, open, { clients: 256, writes: 1, reads: 1 });

const installOf = (valueBytes: number, keysPerWrite: number): Load => ({
  quotaMiB: 128,
  steps: [(site) => fillAndInstall(site, { valueBytes, keysPerWrite })],
});

const burstsOn = (memoryMiB: number, ...steps: Step[]): Load => ({
  memoryMiB,
  steps,
  hasBursts: true,
});

const stormOn = (memoryMiB: number, kind: KeyKind): Load => ({
  ...burstsOn(memoryMiB, (site) => storm(site, kind)),
  hasBackups: true,
  isRestored: true,
});

const SCHEDULED = { backupIntervalMs: 10_000 };

const ordinaryOn = (memoryMiB: number, quotaMiB: number): Load => ({
  memoryMiB,
  quotaMiB,
  backupIntervalMs: 60_000,
  steps: [ordinary],
  memoryPartMax: 0.9,
});

/** Returns the storms that the default quota of a small machine must pass. */
function smallStormsOn(memoryMiB: number): [string, Load][] {
  return Object.entries({ documents: DOCUMENTS, sessions: SESSIONS }).flatMap(([name, kind]) => [
    [`storm-${name}-${memoryMiB}`, { ...stormOn(memoryMiB, kind), memoryPartMax: 0.9 }],
    [`storm-${name}-backups-${memoryMiB}`, {
      ...stormOn(memoryMiB, kind),
      ...SCHEDULED,
      memoryPartMax: 1,
    }],
  ]);
}

/** All loads by their names. A number in a name is the memory of the machine in MiB. */
export const LOADS: Readonly<Record<string, Load>> = {
  expiring: { steps: [refresh] },
  small: installOf(100, 128),
  large: installOf(250_000, 1),
  "long-log": { quotaMiB: 128, steps: [overwriteSmallKeys] },
  "burst-http1": burstsOn(512, burstOver(overHttp1)),
  "burst-http2": burstsOn(512, burstOver(overHttp2)),
  "burst-websocket": burstsOn(512, burstOver(overWebSocket)),
  "full-burst-http1": burstsOn(1_024, fillWithDocuments, burstOver(overHttp1)),
  "full-burst-http2": burstsOn(1_024, fillWithDocuments, burstOver(overHttp2)),
  "full-burst-websocket": burstsOn(1_024, fillWithDocuments, burstOver(overWebSocket)),
  "full-overwrites": burstsOn(1_024, fillWithDocuments, overwriteLargeKey),
  "full-smallest": burstsOn(460, fillWithDocuments, burstOver(overHttp1), overwriteLargeKey),
  "slow-backups-1024": {
    memoryMiB: 1_024,
    steps: [(site) => slowBackups(site, DOCUMENTS)],
    hasBackups: true,
  },
  "storm-documents-backups-1024": { ...stormOn(1_024, DOCUMENTS), ...SCHEDULED },
  ...Object.fromEntries([460, 512].flatMap(smallStormsOn)),
  ...Object.fromEntries(
    ORDINARY_QUOTAS.entries().map((
      [memoryMiB, quotaMiB],
    ) => [`ordinary-${memoryMiB}`, ordinaryOn(memoryMiB, quotaMiB)]),
  ),
  "ordinary-app-460": { ...ordinaryOn(460, APP_QUOTA_MIB), isApp: true },
};
