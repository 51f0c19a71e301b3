// Runs the program with streams that take no text.

import { OutputClosed, run } from "@raftkv/cli";
import { FakeSurroundings, type Given } from "../fake_surroundings.ts";

/** The errors of the streams that fail. */
export interface Breakage {
  readonly stdout?: Error;
  readonly stderr?: Error;
}

/** The error of a pipe without a reader. */
export const CLOSED: Error = new OutputClosed("The reader has exited");
/** The error of a file on a full disk. */
export const FULL: Error = new Error("No space left on device (os error 28)");

/** A run of the program that has begun. */
export class BrokenRun {
  readonly surroundings: FakeSurroundings;
  readonly code: Promise<number>;
  /** The number of writes to standard output that it has tried. */
  writes = 0;

  constructor(line: string, given: Given & Breakage) {
    this.surroundings = new FakeSurroundings(line.split(" "), given);
    for (const name of ["stdout", "stderr"] as const) {
      const sink = this.surroundings[name];
      const write = sink.write.bind(sink);
      sink.write = (text) => {
        if (name === "stdout") this.writes++;
        return given[name] === undefined ? write(text) : Promise.reject(given[name]);
      };
    }
    this.code = run(this.surroundings);
  }
}
