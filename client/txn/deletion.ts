// The keys of a deletion. Only `all` deletes every key of a store or a namespace.

import { faultOfAll } from "@raftkv/core/api";
import { checkOptionNames, type OptionNames } from "../option_names.ts";
import { type Selection, SELECTION_OPTIONS, selectionFields } from "./selection.ts";

/** The keys to delete. A selection that covers every key, such as an empty prefix, is refused. */
export interface DeleteSelection extends Selection {
  /** Deletes every key of the store or namespace. It cannot be combined with the other fields. */
  readonly all?: boolean;
}

const DELETE_SELECTION_OPTIONS: OptionNames<DeleteSelection> = {
  ...SELECTION_OPTIONS,
  all: "flag",
};

/**
 * Returns the request fields that name the keys to delete.
 *
 * @throws {TypeError} if the selection is mistaken, or covers every key without `all`
 */
export function deletionFields(selection: DeleteSelection = {}): DeleteSelection {
  checkOptionNames(selection, DELETE_SELECTION_OPTIONS);
  const fault = faultOfAll(selection);
  if (fault !== null) throw new TypeError(`Cannot delete keys: The option all ${fault}`);
  return selection.all === true ? { all: true } : selectionFields(selection);
}
