// Links to rules, the dialog with a rule and its code, and the patch of a bug.

import { type Context, createContext, type VNode } from "preact";
import { useContext } from "preact/hooks";
import type { RuleId } from "../rules.ts";
import { Dialog } from "./dialog.tsx";
import { useRuleBook } from "./hooks.ts";

/** Provides the function that opens the dialog for a Raft rule. */
export const ShowRuleContext: Context<(id: RuleId) => void> = createContext((_) => {});

const RULE_BOOK_STATUS_TEXT = {
  loading: "Loading…",
  failed: "Cannot load the rules: The server does not respond.",
};

/** The button that opens a rule. */
export function RuleLink(
  { id, isLong }: { readonly id: RuleId; readonly isLong?: boolean },
): VNode {
  const show = useContext(ShowRuleContext);
  return (
    <button type="button" class="rule" aria-haspopup="dialog" onClick={() => show(id)}>
      {isLong ? `Rule ${id} and its code` : id}
    </button>
  );
}

/**
 * The dialog with a Raft rule, the reference that it comes from, and the function that implements it.
 */
export function RuleDialog(
  { id, onClose }: { readonly id: RuleId; readonly onClose: () => void },
): VNode {
  const book = useRuleBook();
  const rule = typeof book === "string" ? book : book.rules[id]!;
  return (
    <Dialog title={`Rule ${id}`} onClose={onClose}>
      {typeof rule === "string" ? <p>{RULE_BOOK_STATUS_TEXT[rule]}</p> : (
        <>
          <p class="statement">{rule.statement}</p>
          {rule.reason && <p>Why: {rule.reason}</p>}
          <p class="quiet">Source: {rule.source.replace(/^§/, "Raft paper §")}</p>
          <figure>
            <figcaption>{rule.location}</figcaption>
            <pre
              tabIndex={0}
            >{rule.code.split(/(\/\/.*)/).map((part, at) => at % 2 ? <i key={at}>{part}</i> : part)}</pre>
          </figure>
        </>
      )}
    </Dialog>
  );
}

/** Shows a bug as a diff of the source. */
export function BugPatch({ name }: { readonly name: string }): VNode {
  const book = useRuleBook();
  if (typeof book === "string") return <p>{RULE_BOOK_STATUS_TEXT[book]}</p>;
  const { file, removed, added } = book.patches[name]!;
  return (
    <figure>
      <figcaption>{file}</figcaption>
      <div class="patch">
        {removed.split("\n").map((line, at) => <del key={at}>{line}</del>)}
        {added && added.split("\n").map((line, at) => <ins key={at}>{line}</ins>)}
      </div>
    </figure>
  );
}
