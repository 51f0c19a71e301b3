// The program under test with its certificates, secret and root token.

import { pathToFileURL } from "node:url";
import { assert } from "@std/assert";
import { issue } from "../../../transport/issue/x509.ts";
import type { WorkloadContext } from "../../../sim/nodes/workloads/workload.ts";
import { type Finished, run } from "../../../tools/run.ts";
import { ServedNode } from "../../support/harness/processes/served_node.ts";

/** The context of the workloads that start real programs. */
export interface ProcessContext extends WorkloadContext {
  readonly installation: Installation;
}

/** The address and the origin of a node. */
export interface NodePlan {
  readonly url: string;
  /** The flags that say which cluster it belongs to. */
  readonly origin: readonly string[];
  readonly onLine: (line: string) => void;
}

/** A checkout, and the directory of one run. */
export class Installation {
  readonly directory: string;
  /** The directory of scheduled backups, which all nodes share. */
  readonly backups: string;
  readonly ca: string;
  readonly rootToken: string;
  readonly #checkout: string;
  readonly #pki: string;

  /** Reads the credentials from `pki` in the directory. */
  constructor(checkout: string, directory: string) {
    this.directory = directory;
    this.backups = `${directory}/backups`;
    Deno.mkdirSync(this.backups, { recursive: true });
    this.#checkout = checkout;
    this.#pki = `${directory}/pki`;
    this.ca = Deno.readTextFileSync(`${this.#pki}/ca.crt`);
    this.rootToken = Deno.readTextFileSync(`${this.#pki}/root.token`).trim();
  }

  /** Returns the TLS options of a client with a new certificate. */
  certify(name: string): { ca: string; cert: string; key: string } {
    const authorityKey = Deno.readTextFileSync(`${this.#pki}/ca.key`);
    return { ca: this.ca, ...issue(authorityKey, { name, hosts: [], days: 30 }) };
  }

  /** Returns a node with default settings, TLS, tokens and backups, whose log goes to `NAME.log`. */
  node(name: string, { url, origin, onLine }: NodePlan): ServedNode {
    const files = {
      "tls-cert": "node.crt",
      "tls-key": "node.key",
      "tls-ca": "ca.crt",
      "secret-file": "secret",
      "root-token-file": "root.token",
    };
    return new ServedNode({
      id: name,
      url,
      origin,
      dataDir: `${this.directory}/${name}`,
      flags: [
        ...Object.entries(files).flatMap(([flag, file]) => [`--${flag}`, `${this.#pki}/${file}`]),
        ...["--backup-dir", this.backups, "--backup-interval-ms", "20000", "--backup-keep", "3"],
      ],
      runtimeFlags: [`--allow-read=${this.#pki},${this.backups}`, `--allow-write=${this.backups}`],
      main: this.#main,
      credentials: { token: this.rootToken, tls: { ca: this.ca } },
      onLine: (line) => {
        Deno.writeTextFileSync(`${this.directory}/${name}.log`, `${line}\n`, { append: true });
        onLine(line);
      },
    });
  }

  /** Runs the command line as root, to its end. */
  raftkv(
    args: readonly string[],
    { urls, stdin = "" }: { readonly urls: readonly string[]; readonly stdin?: string },
  ): Promise<Finished> {
    return run(Deno.execPath(), ["run", "-qA", this.#main, ...args], {
      stdin,
      env: {
        RAFTKV_ENDPOINTS: urls.join(","),
        RAFTKV_CACERT: `${this.#pki}/ca.crt`,
        RAFTKV_TOKEN: this.rootToken,
      },
    });
  }

  /** Runs a command of an operator, which must succeed. */
  async operate(args: readonly string[], urls: readonly string[]): Promise<void> {
    const { code, stdout, stderr } = await this.raftkv([...args, "--timeout", "60s"], { urls });
    assert(code === 0, `raftkv ${args.join(" ")} ended with ${code}: ${stdout}${stderr}`);
  }

  get #main(): string {
    return pathToFileURL(`${this.#checkout}/cli/main.ts`).href;
  }
}
