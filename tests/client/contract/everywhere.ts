// All cases in sequence, in any runtime: the module is bundled for Node and for browsers, and
// reports the result of each case.

import { assertEquals } from "@std/assert";
import { connect, type ConnectOptions } from "@raftkv/client";
import type { Case } from "./case.ts";
import { CASES } from "./cases.ts";
import { CLIENT_CASES } from "./client_cases.ts";
import { OPERATOR_CASES, type OperatorGround } from "./operator_cases.ts";
import { Usage } from "./usage.ts";

/** The result of a case. */
export interface CaseReport {
  readonly name: string;
  /** The reason of its failure, or null. */
  readonly error: string | null;
}

/** The cluster of the cases. */
export interface RunOptions extends Pick<OperatorGround, "vacantUrl"> {
  readonly client: Pick<ConnectOptions, "endpoints" | "token" | "tls" | "discover">;
}

const ALL_CASES: readonly Case<OperatorGround & { readonly usage: Usage }>[] = [
  ...CASES,
  ...CLIENT_CASES,
  ...OPERATOR_CASES,
  {
    name: "the cases use every public member of the client, and of the objects that it hands out",
    run: ({ usage }) => Promise.resolve(assertEquals(usage.unused, [], "Add a case for these")),
  },
];

/** The reports of a run in which the contract holds. */
export const ALL_PASSED: readonly CaseReport[] = ALL_CASES.map(({ name }) => ({
  name,
  error: null,
}));

/** Runs every case, and yields its result once it has ended. */
export async function* runCases({ client, vacantUrl }: RunOptions): AsyncGenerator<CaseReport> {
  const usage = new Usage();
  // The time is for a leader that dies on the way.
  const open = (token = client.token) =>
    usage.track(connect({ ...client, token, timeoutMs: 60_000 }), "client");
  const kv = open();
  try {
    for (const [at, { name, run }] of ALL_CASES.entries()) {
      let error: string | null = null;
      try {
        await run({ kv, root: kv, prefix: `case/${at}/`, connect: open, vacantUrl, usage });
      } catch (thrown) {
        error = thrown instanceof Error ? `${thrown.stack}` : String(thrown);
      }
      yield { name, error };
    }
  } finally {
    await kv.close();
  }
}

/** Runs every case, and posts each result to a URL. */
export async function runEverywhere(options: RunOptions, reportUrl: string): Promise<void> {
  for await (const report of runCases(options)) {
    await fetch(reportUrl, { method: "POST", body: JSON.stringify(report) });
  }
}

Object.assign(globalThis, { runEverywhere });
