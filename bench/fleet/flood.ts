// The program with the other token: small puts over gRPC, from one `h2load` for each node.

import { Program } from "../../tests/support/harness/program.ts";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { putCall } from "../compare/grpc.ts";
import { flagsOf, requestOf } from "../compare/h2load.ts";
import { VALUE } from "../compare/load.ts";
import { holdsWithin } from "./interruption.ts";
import type { Access } from "./store_reader.ts";

/** The key of all puts. Its version counts those that the store has applied, and no other write. */
export const FLOOD_KEY = "flood";

const DEADLINE_SECONDS = 5;
const CLOSED_LOOP = { connections: 90, inFlight: 4 };
const OPEN_LOOP_CONNECTIONS = 300;
/** h2load never ends if one of its clients was in a handshake when the time was over. */
const END_SECONDS_MAX = 5;

/** The length of a load, and its puts a second. Without a rate, each answer brings the next put. */
export interface FloodShape {
  readonly seconds: number;
  readonly rate?: number;
}

/** A running load. */
export class Flood implements AsyncDisposable {
  readonly #directory = new TemporaryDirectory();
  readonly #programs: readonly Program[];
  readonly #seconds: number;

  /** Starts the load. */
  constructor({ endpoints, token }: Access, shape: FloodShape) {
    const put = requestOf(putCall(FLOOD_KEY, VALUE));
    const headers = [
      ...put.headers,
      `grpc-timeout: ${DEADLINE_SECONDS}S`,
      ...token === undefined ? [] : [`authorization: Bearer ${token}`],
    ];
    const bodyPath = `${this.#directory.path}/body`;
    Deno.writeFileSync(bodyPath, put.body);
    const flags = [
      ...["-D", `${shape.seconds}`],
      ...loopFlagsOf(shape, endpoints.length),
      ...flagsOf({ ...put, headers }, bodyPath),
    ];
    this.#programs = endpoints.map((url) => new Program("h2load", [...flags, url + put.path]));
    this.#seconds = shape.seconds;
  }

  get pids(): number[] {
    return this.#programs.filter(({ hasEnded }) => !hasEnded).map(({ pid }) => pid);
  }

  /** Returns the puts that were begun in a second; NaN if h2load hangs. Call it when the time is over. */
  async offeredRate(): Promise<number> {
    if (!await holdsWithin(END_SECONDS_MAX, () => this.pids.length === 0)) return NaN;
    const counts = this.#programs.map(({ stdout, stderr }) => {
      const [, started] = /^requests: \d+ total, (\d+) started/m.exec(stdout) ?? [];
      if (started === undefined) throw new Error(`Cannot read h2load: ${stdout}${stderr}`);
      return Number(started);
    });
    return counts.reduce((sum, count) => sum + count) / this.#seconds;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _directory = this.#directory;
    await Promise.all(this.#programs.map((program) => program.kill()));
  }
}

function loopFlagsOf({ rate }: FloodShape, nodes: number): string[] {
  if (rate === undefined) {
    return ["-c", `${CLOSED_LOOP.connections / nodes}`, "-m", `${CLOSED_LOOP.inFlight}`];
  }
  const connectionRate = rate / OPEN_LOOP_CONNECTIONS;
  // The loop is open for as long as the nodes answer or refuse each put by its deadline.
  const inFlight = Math.ceil(connectionRate * (DEADLINE_SECONDS + 1));
  return [
    ...["-c", `${OPEN_LOOP_CONNECTIONS / nodes}`],
    ...["-m", `${inFlight}`],
    ...["--rps", `${connectionRate}`],
  ];
}
