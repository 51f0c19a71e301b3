// The field for the name of a new key.

import type { JSX } from "preact";
import { databaseOf, HIDDEN_KEY_WARNING, isHiddenFromPrograms } from "@raftkv/core/deno-kv";
import { nameOfKey, tryKeyOfText } from "./names.ts";

/** A bracket at the start or below `deno/`, or one that begins a part with a string or number. */
const RESEMBLES_DENO_KEY = /^\s*(?:deno\/.*)?\[|\/\s*\[\s*["'“‘\d]/i;

/**
 * Asks for a key, and warns of one that programs of Deno KV would not see. If it only looks like one of
 * theirs, the form needs a confirmation.
 */
export function KeyField({ label, text, folder, onInput }: {
  readonly label: string;
  readonly text: string;
  /**
   * The open folder, or the key that is copied or renamed. It determines the database of a key that
   * is typed in Deno KV notation.
   */
  readonly folder: string;
  readonly onInput: (text: string) => void;
}): JSX.Element {
  const stored = tryKeyOfText(text, folder);
  return (
    <>
      <label>
        {label}{" "}
        <input
          value={text}
          required
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
        />
      </label>
      <div role="status">
        {stored !== null && stored !== text && databaseOf(text) === null &&
          databaseOf(folder) === null && (
          <p class="notice">
            This is the Deno KV key{" "}
            <code>{nameOfKey(stored)}</code>. For another database, begin with{" "}
            <code>deno/NAME/</code>.
          </p>
        )}
        {stored !== null && isHiddenFromPrograms(stored) && (
          <p class="notice warning">{HIDDEN_KEY_WARNING}</p>
        )}
      </div>
      {stored === text && RESEMBLES_DENO_KEY.test(text) && (
        <label key={text} class="inline notice warning">
          <input type="checkbox" required />
          This is not in the notation of Deno KV, as in{" "}
          {'deno/app/["users", 1]'}. Save it as a plain key
        </label>
      )}
    </>
  );
}
