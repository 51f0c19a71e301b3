// The long-lived clients whose resources are counted: a program in Deno and in Node, and two commands.

import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { DENO_FLAGS, URLS } from "./deployment.ts";
import type { Orders } from "./resident.ts";
import { GAUGE_FLAGS, SHARED } from "./resources.ts";

/** The address of `raftkv proxy`. */
export const PROXY = "127.0.0.1:4512";

const ORDERS = `${SHARED}/orders.json`;

/** The files and the token of the clients. */
export interface ClientsOptions {
  readonly bundle: string;
  readonly caFile: string;
  readonly token: string;
}

/** The processes of the clients. */
export class Clients {
  readonly programs: Readonly<Record<"deno" | "node" | "watch" | "proxy", Program>>;
  #epoch = 0;

  constructor({ bundle, caFile, token }: ClientsOptions) {
    this.order({ isIdle: false });
    const env = {
      ORDERS,
      RAFTKV_ENDPOINTS: URLS.join(),
      RAFTKV_TOKEN: token,
      RAFTKV_CACERT: caFile,
      DENO_CERT: caFile,
      NODE_EXTRA_CA_CERTS: caFile,
    };
    const resident = `${SHARED}/resident.mjs`;
    const inDeno = (...args: string[]) =>
      new Program(Deno.execPath(), ["run", "-A", "--no-config", ...DENO_FLAGS, ...args], {
        env: { ...env, NAME: "deno" },
      });
    const nodeFlags = ["--experimental-websocket", "--max-semi-space-size=8", ...GAUGE_FLAGS];
    this.programs = {
      deno: inDeno(resident),
      node: new Program("node", [...nodeFlags, `--import=${SHARED}/gauge.mjs`, resident], {
        env: { ...env, NAME: "node" },
      }),
      watch: inDeno(bundle, "watch", "own/deno-http"),
      proxy: inDeno(bundle, "proxy", "--listen", PROXY),
    };
  }

  /** Begins a new epoch. */
  order({ isIdle }: Pick<Orders, "isIdle">): void {
    Deno.writeTextFileSync(`${ORDERS}.new`, JSON.stringify({ epoch: ++this.#epoch, isIdle }));
    Deno.renameSync(`${ORDERS}.new`, ORDERS);
  }

  /** Waits until every kind of client has been served again, or each that does not need the third node. */
  async served({ needsLastNode = true } = {}): Promise<void> {
    const { deno, node, watch } = this.programs;
    const { length } = watch.stdout;
    this.order({ isIdle: false });
    const isServed = ({ stdout }: Program) => {
      const [epoch, awaited = ""] = stdout.split("\n").at(-2)?.split(" awaits: ") ?? [];
      const isExcused = (kind: string) =>
        kind === "" || (!needsLastNode && kind.includes("-last "));
      return epoch === `${this.#epoch}` && awaited.split(", ").every(isExcused);
    };
    await until("the programs to be served", () => [deno, node].every(isServed));
    await until("an event of raftkv watch", () => watch.stdout.length > length);
  }
}
