// A row of the table.

import type { Conditions, Stage } from "./stage.ts";

/** The result of a row, which fails if it has a fault. */
export interface RowResult {
  readonly figures: string;
  readonly faults: readonly string[];
}

/** A load. Rows with the same object as their conditions share a cluster. */
export interface Row {
  readonly name: string;
  readonly conditions: Conditions;
  readonly run: (stage: Stage) => Promise<RowResult>;
}
