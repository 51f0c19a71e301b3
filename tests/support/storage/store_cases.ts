// Contract tests for implementations of `Storage`.

import { LOG_CASES } from "./log_cases.ts";
import { SNAPSHOT_CASES } from "./snapshot_cases.ts";
import type { StorePlace } from "./fixtures.ts";

export type { StoreCase, StorePlace } from "./fixtures.ts";

/** An implementation of `Storage` that the contract tests run against. */
export interface StoreSubject {
  /** The name of the implementation, which begins each test's title. */
  readonly name: string;
  /** Creates an empty location for one test, such as a temporary directory. */
  prepare(): Promise<StorePlace>;
}

/** Registers a test, as `Deno.test` does. */
export type RegisterTest = (name: string, body: () => Promise<void>) => void;

/** Registers the contract tests for one implementation. */
export function storeContract(subject: StoreSubject, test: RegisterTest): void {
  for (const { rule, run } of [...LOG_CASES, ...SNAPSHOT_CASES]) {
    test(`${subject.name}: ${rule}`, async () => {
      const place = await subject.prepare();
      try {
        await run(place);
      } finally {
        await place.dispose();
      }
    });
  }
}
