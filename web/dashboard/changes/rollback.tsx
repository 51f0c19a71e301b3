// The dialogs that bring a prefix back to an earlier revision: the target, the plan and the result.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import {
  applyRollback,
  planRollback,
  type RollbackPlan,
  type RollbackResult,
  SKIP_REASONS,
  type SkippedKey,
} from "@raftkv/client/bulk";
import { send } from "../api/store.ts";
import { countWithNoun, formatInteger } from "../format.ts";
import { nameOfKey, nameOfPrefix } from "../keys/names.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { DurationField, durationSecondsOf, type FormFields, RadioGroup } from "../ui/form.tsx";
import { TruncatedList } from "../ui/truncated_list.tsx";
import { useBulkProgress } from "../ui/use_bulk.tsx";
import { ChangeTag } from "./change_row.tsx";
import { IfUndoAvailable } from "./undo_offer.tsx";

const TIME_OR_REVISION_LABELS = { ago: "A time", revision: "A revision" };

/** The prefix to roll back, and the range of revisions to undo. */
interface RollbackProps {
  readonly prefix: string;
  /** The target revision with which the form is prefilled. */
  readonly to?: number | undefined;
  /** The last revision to undo; the present one if not given. */
  readonly until?: number | undefined;
  readonly onClose: () => void;
}

/** The rollback dialog: asks for a time or revision, previews the changes, and then applies them. */
export function RollbackDialog({ prefix, to, until, onClose }: RollbackProps): JSX.Element {
  const [target, setTarget] = useState<keyof typeof TIME_OR_REVISION_LABELS>(
    to === undefined ? "ago" : "revision",
  );
  const [planned, setPlanned] = useState<{ to: number; plan: RollbackPlan } | null>(null);
  const { options, progress } = useBulkProgress("compared");

  async function preview(_: string, fields: FormFields): Promise<undefined> {
    const seconds = durationSecondsOf(fields);
    const to = seconds === undefined
      ? Number(fields.revision)
      : (await send("revisionAt", { agoMs: 1_000 * seconds })).revision;
    setPlanned({ to, plan: await planRollback(send, { prefix, to, until, ...options }) });
  }

  if (planned !== null) {
    return <RollbackPlanDialog prefix={prefix} {...planned} onClose={onClose} />;
  }
  return (
    <FormDialog
      title={`Roll back ${nameOfPrefix(prefix) || "all keys"}`}
      verb="Preview"
      change={preview}
      staysOpen
      onClose={onClose}
    >
      <p>The keys get their earlier values, as new revisions. The preview changes nothing.</p>
      <RadioGroup
        legend="Back to"
        options={TIME_OR_REVISION_LABELS}
        chosen={target}
        onChoose={setTarget}
      />
      {target === "ago" ? <DurationField label="How long ago" /> : (
        <label>
          Revision <input name="revision" type="number" min={1} defaultValue={to} required />
        </label>
      )}
      {progress}
    </FormDialog>
  );
}

function RollbackPlanDialog(
  { prefix, to, plan, onClose }: RollbackProps & {
    readonly to: number;
    readonly plan: RollbackPlan;
  },
): JSX.Element {
  const { changes, skipped, revision, until } = plan;
  const [result, setResult] = useState<RollbackResult | null>(null);
  const { options, progress } = useBulkProgress("restored");
  const attempts = useRef(0);

  async function apply(): Promise<undefined> {
    // An attempt that failed may have restored some keys.
    const rest = attempts.current++ === 0 ? plan : await planRollback(send, { prefix, to, until });
    setResult(await applyRollback(send, rest, options));
  }

  if (result !== null) {
    return (
      <FormDialog
        key="done"
        title={`Restored ${countWithNoun(result.restored, "key")}`}
        onClose={onClose}
      >
        <p>
          <IfUndoAvailable to={revision} until={result.revision}>
            To undo this, roll back to revision {formatInteger(revision)}.
          </IfUndoAvailable>
        </p>
        <SkippedKeysNotice keys={result.skipped} />
      </FormDialog>
    );
  }
  return (
    <FormDialog
      title={`Roll back ${countWithNoun(changes.length, "key")} to revision ${formatInteger(to)}?`}
      {...changes.length > 0 && { verb: "Roll back", change: apply }}
      staysOpen
      onClose={onClose}
    >
      <p>
        {changes.length === 0
          ? "There is nothing to restore."
          : "A large rollback takes several transactions, and skips any key that changes meanwhile. It will make these changes:"}
      </p>
      <TruncatedList items={changes}>
        {({ key, kind }) => (
          <>
            <ChangeTag kind={kind} /> <code>{nameOfKey(key)}</code>
          </>
        )}
      </TruncatedList>
      <SkippedKeysNotice keys={skipped} />
      {progress}
    </FormDialog>
  );
}

function SkippedKeysNotice({ keys }: { readonly keys: readonly SkippedKey[] }): JSX.Element | null {
  return keys.length === 0 ? null : (
    <div class="notice warning">
      <p>
        <b>{countWithNoun(keys.length, "key stays as it is", "keys stay as they are")}:</b>
      </p>
      <TruncatedList items={keys}>
        {({ key, reason }) => (
          <>
            <code>{nameOfKey(key)}</code>: {SKIP_REASONS[reason]}
          </>
        )}
      </TruncatedList>
    </div>
  );
}
