// The modal dialog in which the user confirms a change.

import type { ComponentChildren, JSX, TargetedKeyboardEvent } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Commit } from "../api/store.ts";
import { Form, type FormFields } from "./form.tsx";
import { useAction } from "./use_action.tsx";

/**
 * Shows a modal form that runs `change` on submit, and closes on success. Without `change`, it only
 * displays its content.
 */
export function FormDialog(
  { title, verb, change, lostResponseAdvice, staysOpen, fillsWindow, onCancel, onClose, children }:
    {
      readonly title: string;
      /** The text of the button that makes the change. */
      readonly verb?: string;
      readonly change?: (idempotencyKey: string, fields: FormFields) => Promise<Commit | undefined>;
      /** What the user must know or do if the change took effect although its response was lost. */
      readonly lostResponseAdvice?: string | undefined;
      /**
       * Whether the dialog stays open after `change` succeeds, so that the parent can show the next
       * step.
       */
      readonly staysOpen?: boolean;
      readonly fillsWindow?: boolean;
      /** Called before `onClose` for the button that cancels, but not for Escape. */
      readonly onCancel?: () => void;
      readonly onClose: () => void;
      readonly children: ComponentChildren;
    },
): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const close = () => dialog.current?.close();
  function cancel(): void {
    onCancel?.();
    close();
  }
  const onDone = staysOpen ? undefined : close;
  const { run, onEdited, onDismissed, outcome } = useAction({ title, lostResponseAdvice, onDone });
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog
      ref={dialog}
      class={fillsWindow ? "full" : undefined}
      aria-label={title}
      onClose={() => {
        onDismissed();
        onClose();
      }}
      onInput={onEdited}
      onKeyDown={preventImplicitSubmission}
    >
      <Form class="stack" onSubmit={(fields) => change && run((key) => change(key, fields))}>
        <h2>{title}</h2>
        {children}
        {outcome}
        <div class="row end">
          <button type="button" onClick={cancel}>{change ? "Cancel" : "Close"}</button>
          {change && <button type="submit" class="primary">{verb}</button>}
        </div>
      </Form>
    </dialog>
  );
}

/**
 * Keeps Enter in a single-line field from submitting a dialog that also has a multi-line editor. A
 * user who presses Tab to indent leaves that editor without noticing, and means the next Enter as a
 * line break.
 */
function preventImplicitSubmission(event: TargetedKeyboardEvent<HTMLDialogElement>): void {
  if (event.key !== "Enter" || !(event.target as Element).matches("input, select")) return;
  if (event.currentTarget.querySelector("textarea, .code-field")) event.preventDefault();
}
