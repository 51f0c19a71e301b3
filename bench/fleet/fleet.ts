// A running fleet: the process of its clients, and what they have reported.

import { Program } from "../../tests/support/harness/program.ts";
import {
  type ClientSettings,
  CONFIG_PREFIX,
  LEASE_SECONDS,
  SERVICE_PREFIX,
} from "./client_protocol.ts";
import { holdsWithin } from "./interruption.ts";
import { LeaseLedger } from "./lease_ledger.ts";

const WAIT_SECONDS_MAX = 60;

/** The clients of one run. */
export class Fleet implements AsyncDisposable {
  readonly ledger: LeaseLedger = new LeaseLedger();
  readonly #size: number;
  readonly #program: Program;

  /** Starts the program. */
  constructor(
    [executable, ...args]: readonly string[],
    given: Pick<ClientSettings, "endpoints" | "ca" | "token" | "size">,
  ) {
    const settings: ClientSettings = {
      ...given,
      leaseSeconds: LEASE_SECONDS,
      servicePrefix: SERVICE_PREFIX,
      configPrefix: CONFIG_PREFIX,
    };
    this.#size = given.size;
    this.#program = new Program(executable!, args, {
      // With fewer collections, Go takes less of the cores that it shares with the nodes.
      env: { FLEET: JSON.stringify(settings), GOGC: "400" },
      onLine: (line) => this.ledger.onLine(line),
    });
  }

  get pid(): number {
    return this.#program.pid;
  }

  /** The number of clients that lack a key under a lease, or have not begun to watch. */
  get unregistered(): number {
    return this.#size - this.ledger.registered;
  }

  /** Waits until the program has loaded, and starts its first client. */
  async untilStarting(): Promise<void> {
    if (await this.#waitFor(() => this.#program.stdout !== "")) return;
    throw new Error(`Cannot start the clients: ${this.#program.stderr}`);
  }

  /** Waits for up to a minute, and returns whether all clients are registered. */
  waitForAll(): Promise<boolean> {
    return this.#waitFor(() => this.unregistered === 0);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill();
  }

  #waitFor(condition: () => boolean): Promise<boolean> {
    return holdsWithin(WAIT_SECONDS_MAX, () => {
      const { hasEnded, stderr } = this.#program;
      if (hasEnded) throw new Error(`Cannot use the clients: Their program has ended: ${stderr}`);
      return condition();
    });
  }
}
