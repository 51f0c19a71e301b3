// All cases in sequence, in any runtime: the module is bundled for Node and for browsers, and
// reports the result of each case.

import { connect } from "@raftkv/client";
import { CASES } from "./cases.ts";

/** The result of a case. */
export interface CaseReport {
  readonly name: string;
  /** The reason of its failure, or null. */
  readonly error: string | null;
}

/** The runtime of the cases, and the receiver of their results. */
export interface RunOptions {
  readonly endpoints: readonly string[];
  readonly prefix: string;
  readonly reportUrl: string;
}

/** Runs every case, and reports each once it has ended. */
export async function runEverywhere({ endpoints, prefix, reportUrl }: RunOptions): Promise<void> {
  // The time is for a leader that dies on the way.
  const kv = connect({ endpoints, timeoutMs: 60_000 });
  for (const [at, { name, run }] of CASES.entries()) {
    let error: string | null = null;
    try {
      await run({ kv, prefix: `${prefix}/${at}/` });
    } catch (thrown) {
      error = thrown instanceof Error ? `${thrown.stack}` : String(thrown);
    }
    const report: CaseReport = { name, error };
    await fetch(reportUrl, { method: "POST", body: JSON.stringify(report) });
  }
  await kv.close();
}

Object.assign(globalThis, { runEverywhere });
