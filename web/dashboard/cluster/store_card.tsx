// The size, the version and the last backup of the store.

import type { ComponentChildren, JSX } from "preact";
import type { ClusterStatusAnswer, HostJson, MemoryJson } from "@raftkv/core/api";
import { backupTargetsOf, describeLag, type Finding, findingsOf } from "@raftkv/core/api/findings";
import { RELEASE } from "@raftkv/core/api/release";
import { readStale } from "../api/store.ts";
import { countWithNoun, formatByteSize, formatDuration, formatInteger } from "../format.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { LabeledValue } from "../ui/fact.tsx";
import { Icon } from "../ui/icon.tsx";
import { useStoreQuery } from "../ui/use_query.ts";

/**
 * Shows the store's memory, disk use, key count, revision and version on the serving node, and the
 * last backup of any connected member, and how far each target of the leader is behind.
 */
export function StoreCard({ status }: { readonly status: ClusterStatusAnswer }): JSX.Element {
  const { revision, compactRevision, permissions } = useSession().node;
  const { memory, clusterVersion, backups, nodes, nodeId } = status;
  const host = nodes.find(({ id }) => id === nodeId)?.host;
  const load = async () =>
    isUnderAnyPrefix(permissions.read, "") ? await readStale("range", { countOnly: true }) : null;
  const { value: keys } = useStoreQuery(load, { key: [] });
  const findings = findingsOf(status);
  const ofDisk = findings.find((each) => each.kind === "disk" && each.nodeId === nodeId);
  return (
    <Card id="store" title="Store">
      <dl>
        {memory && <MemoryGauge {...memory} />}
        {host?.disk && <DiskGauge {...host.disk} level={ofDisk?.level} />}
        {keys && "count" in keys && (
          <LabeledValue name="Keys">{formatInteger(keys.count)}</LabeledValue>
        )}
        <LabeledValue
          name="Revision"
          note={`history from ${formatInteger(Math.max(1, compactRevision))}`}
        >
          {formatInteger(revision)}
        </LabeledValue>
        <LabeledValue name="Version" note={`cluster version ${clusterVersion}`}>
          {RELEASE}
        </LabeledValue>
        <LastBackup
          backups={backups}
          level={findings.find(({ kind }) => kind === "backup")?.level}
        />
        {backupTargetsOf(status).map(({ isBucket, behindMs, failure, path }) =>
          behindMs !== undefined && (
            <LabeledValue
              key={`${isBucket}`}
              name={isBucket ? "Bucket" : "Backup directory"}
              note={failure ?? path}
            >
              {describeLag(behindMs)}
            </LabeledValue>
          )
        )}
      </dl>
    </Card>
  );
}

/** The severity of the health finding about a displayed value; undefined if there is no finding. */
interface SeverityProps {
  readonly level: Finding["level"] | undefined;
}

/**
 * Shows memory use against the quota. The gauge leaves out the history, because compaction can free
 * it and the quota limits only what it cannot.
 */
function MemoryGauge({ usedBytes, historyBytes, quotaBytes, level }: MemoryJson): JSX.Element {
  const liveBytes = usedBytes - historyBytes;
  return (
    <LabeledValue name="Memory" note={`plus ${formatByteSize(historyBytes)} of history`}>
      <Gauge
        level={({ ok: undefined, high: "warning", full: "critical" } as const)[level]}
        part={liveBytes / quotaBytes}
      >
        {formatByteSize(liveBytes)} <span class="number">of {formatByteSize(quotaBytes)}</span>
      </Gauge>
    </LabeledValue>
  );
}

function DiskGauge(
  { usedBytes, freeBytes, level }: NonNullable<HostJson["disk"]> & SeverityProps,
): JSX.Element {
  const part = freeBytes === undefined ? undefined : usedBytes / (usedBytes + freeBytes);
  return (
    <LabeledValue name="Disk" note={freeBytes !== undefined && `${formatByteSize(freeBytes)} free`}>
      <Gauge level={level} part={part}>{formatByteSize(usedBytes)}</Gauge>
    </LabeledValue>
  );
}

/**
 * Shows a value with a bar for the fraction `part` of its limit. A `level` adds "Nearly full" or
 * "Full".
 */
function Gauge({ level, part, children }: SeverityProps & {
  readonly part: number | undefined;
  readonly children: ComponentChildren;
}): JSX.Element {
  const percent = part === undefined ? undefined : Math.floor(100 * part);
  return (
    <div class={`gauge ${cssClassOfSeverity(level)}`}>
      {children}
      {percent !== undefined && (
        <span class="bar">
          <span style={{ width: `${Math.min(100, percent)}%` }} />
        </span>
      )}
      <SeverityLabel level={level}>
        {level === "critical" ? "Full" : "Nearly full"}
        {percent !== undefined && `: ${percent}%`}
      </SeverityLabel>
    </div>
  );
}

function SeverityLabel(
  { level, children }: SeverityProps & { readonly children: ComponentChildren },
): JSX.Element | null {
  const tone = cssClassOfSeverity(level);
  if (tone === "") return null;
  return (
    <span class={`verdict inline ${tone}`}>
      <Icon name={tone} />
      {children}
    </span>
  );
}

function cssClassOfSeverity(level: SeverityProps["level"]): "" | "warning" | "bad" {
  return level === "critical" ? "bad" : level ?? "";
}

function LastBackup(
  { backups, level }: SeverityProps & { readonly backups: ClusterStatusAnswer["backups"] },
): JSX.Element {
  const { last, intervalMs = 0, failures = [] } = backups ?? {};
  const note = backups === undefined ? "set RAFTKV_BACKUP_URL or RAFTKV_BACKUP_DIR" : [
    last && `on ${last.nodeId}`,
    `every ${formatDuration(intervalMs)}`,
    failures.length > 0 && `${countWithNoun(failures.length, "node")} failed`,
  ].filter(Boolean).join(", ");
  const age = last ? `${formatDuration(last.ageMs)} ago` : backups ? "none yet" : "not scheduled";
  return (
    <LabeledValue name="Last good backup" note={note}>
      {age}
      <SeverityLabel level={level}>Needs attention</SeverityLabel>
    </LabeledValue>
  );
}
