// A command that runs beside its test.

import { run } from "@raftkv/cli";
import { FakeSurroundings, type Given } from "./fake_surroundings.ts";

/** A run of the program that has begun. Disposing it asks it to stop, and waits for its end. */
export interface Started extends AsyncDisposable {
  readonly surroundings: FakeSurroundings;
  readonly code: Promise<number>;
}

/** Starts the program with the words of a line. */
export function startCommand(line: string, given: Given): Started {
  const surroundings = new FakeSurroundings(line.split(" "), given);
  const code = run(surroundings);
  const dispose = async () => {
    surroundings.stop("terminate");
    await code;
  };
  return { surroundings, code, [Symbol.asyncDispose]: dispose };
}
