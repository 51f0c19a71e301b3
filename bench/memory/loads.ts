// The loads of the memory benchmark, and the machines that they run on.

import { burst, overHttp1, overHttp2, overWebSocket } from "./burst.ts";
import { DOCUMENTS, type KeyKind, SESSIONS, SMALL } from "./keys.ts";
import { fillWithDocuments, overwriteLargeKey, overwriteSmallKeys } from "./log.ts";
import type { Settings } from "./member.ts";
import type { Site } from "./site.ts";
import { slowBackups, storm } from "./storm.ts";
import { fillAndInstall, refresh } from "./turnover.ts";

type Step = (site: Site) => Promise<void>;

/** The settings of the nodes, their work, and what bounds their memory. */
export interface Load extends Settings {
  readonly steps: readonly Step[];
  /** Whether the members are embedded in apps. The rule does not apply to them, only their memory. */
  readonly isApp?: boolean;
  /** Whether the rule includes its term for bursts of large requests. */
  readonly hasBursts?: boolean;
  /** Whether the cluster is restored from a backup in the end. */
  readonly isRestored?: boolean;
}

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
  backupIntervalMs: 10_000,
  hasDefaultTiming: true,
  isRestored: true,
});

/** Returns the storms that the default quota of a machine must pass. */
function stormsOn(memoryMiB: number, { isApp = false } = {}): Record<string, Load> {
  const kinds = Object.entries({ documents: DOCUMENTS, sessions: SESSIONS, small: SMALL });
  return Object.fromEntries(kinds.map(([name, kind]) => [
    `storm-${isApp ? "app-" : ""}${name}-${memoryMiB}`,
    { ...stormOn(memoryMiB, kind), isApp },
  ]));
}

/** All loads by their names. A number in a name is the memory of the machine in MiB. */
export const LOADS: Readonly<Record<string, Load>> = {
  expiring: { quotaMiB: 128, steps: [refresh] },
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
  "slow-backups-1024": { memoryMiB: 1_024, steps: [(site) => slowBackups(site, DOCUMENTS)] },
  ...stormsOn(460),
  ...stormsOn(512),
  ...stormsOn(1_024),
  ...stormsOn(1_024, { isApp: true }),
};
