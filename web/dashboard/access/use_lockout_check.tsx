// The confirmation of a change that leaves nobody who can manage access.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { causesLockout, LOCKOUT_WARNING } from "@raftkv/core/api";
import { useSession } from "../session.ts";
import type { FormFields } from "../ui/form.tsx";
import type { Access } from "./access.ts";

/** The state of access before and after a change. */
type AccessChange = Record<"before" | "after", Access>;

interface LockoutCheck {
  /** The warning and the field that confirms it; null while no lockout is foreseen. */
  readonly confirmation: JSX.Element | null;
  /** Throws if a change causes a lockout that the user has not confirmed. Give it fresh state. */
  readonly check: (change: AccessChange, fields: FormFields) => void;
}

/** Guards a dialog against a lockout. With `expected`, it warns before the first attempt. */
export function useLockoutCheck(expected?: AccessChange): LockoutCheck {
  const { timeMs: nowMs } = useSession().node;
  const [wasFound, setFound] = useState(false);
  const locksOut = (change: AccessChange) =>
    causesLockout(change, { auth: change.before.auth, nowMs });
  return {
    confirmation: wasFound || (expected && locksOut(expected))
      ? (
        <>
          <p class="notice bad">{LOCKOUT_WARNING}</p>
          <label>
            Type lockout to confirm <input name="lockout" required />
          </label>
        </>
      )
      : null,
    check(change, { lockout }) {
      if (lockout === "lockout" || !locksOut(change)) return;
      setFound(true);
      throw new Error('Nothing was changed: Type "lockout" to confirm');
    },
  };
}
