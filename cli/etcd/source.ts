// Reads all keys of a running etcd at one revision. It changes nothing there.

import { EtcdClient, type EtcdPage, type EtcdPair } from "@raftkv/server/etcd-client";
import type { Invocation } from "../command.ts";
import type { EtcdFlagName } from "./location.ts";
import { readTlsOptionsForFlags } from "../connect/credentials.ts";
import { CommandFailure, reasonOf, UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";
import { type CallTimeoutAndSignal, hasGrpcStatus } from "./calls.ts";

/**
 * The limits on the keys of a page, and the size to aim for. etcd counts all remaining keys for
 * each page that it returns, so pages should be large.
 */
const PAGE_LIMITS = { keysFirst: 16, keysMax: 10_000, bytes: 8 * 1_048_576 };

const ADVICE_BY_ERROR_PATTERN: readonly (readonly [RegExp, string])[] = [
  [/has been compacted/, "stop the programs that write to etcd or compact it, and import again"],
  [/user name is empty/, "give --user"],
  [/permission denied/, "give a --user who may read all keys"],
  [
    /self.signed|neither in|of a trusted CA|UnknownIssuer|BadSignature/,
    "give its CA certificate with --etcd-cacert",
  ],
  [/certificate ?required|bad ?certificate/i, "give --etcd-cert and --etcd-key"],
  [
    /closed|reset|EPIPE|disconnected|protocol error|corrupt/i,
    "check http or https, --etcd-cert and --etcd-key",
  ],
];

/** Reads keys and leases from a running etcd, with the credentials from the command line. */
export class EtcdSource implements Disposable {
  readonly #client: EtcdClient;
  readonly #user: readonly [name: string, password: string] | undefined;

  /** @throws {UsageError} if the URL or a flag cannot be used */
  constructor(
    invocation: Invocation<never, EtcdFlagName>,
    { url, ...limits }: CallTimeoutAndSignal & { readonly url: string },
  ) {
    const parsed = URL.parse(url);
    if (parsed === null || parsed.href !== `${parsed.origin}/`) {
      throw new UsageError("Cannot use the URL of etcd: Expected one like http://10.0.0.1:2379");
    }
    const tls = readTlsOptionsForFlags(invocation, ["etcd-cacert", "etcd-cert", "etcd-key"]);
    this.#user = parseUserAndPassword(invocation);
    this.#client = new EtcdClient(parsed.origin, { tls, ...limits });
  }

  /** Returns the present revision, and the number of keys. */
  head(): Promise<Omit<EtcdPage, "pairs">> {
    return this.#call(() => this.#client.page({ limit: 1 }));
  }

  /** Yields the keys of a revision in their order. */
  async *pairs(revision: number): AsyncGenerator<EtcdPair> {
    let after: Uint8Array | undefined;
    for (let limit = PAGE_LIMITS.keysFirst;;) {
      const page = await this.#call(() =>
        this.#client.page({ after, limit, revision }).catch((error) => {
          if (limit === 1 || !hasGrpcStatus(error, "resourceExhausted")) throw error;
        })
      );
      if (page === undefined) {
        limit = Math.ceil(limit / 8);
        continue;
      }
      yield* page.pairs;
      if (page.pairs.length >= page.count) return;
      after = page.pairs.at(-1)?.key;
      const bytes = page.pairs.reduce((sum, pair) => sum + etcdPairBytes(pair), 0);
      limit = Math.min(
        PAGE_LIMITS.keysMax,
        Math.ceil(limit * Math.min(4, PAGE_LIMITS.bytes / bytes)),
      );
    }
  }

  /** Returns the seconds for which a lease was granted; null if it has ended. */
  grantedSeconds(lease: EtcdPair["lease"]): Promise<number | null> {
    return this.#call(() => this.#client.grantedSeconds(lease));
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]();
  }

  /**
   * Makes a call. If etcd demands a token, as it does at first and after the token has expired,
   * this authenticates with `--user` and tries again.
   */
  async #call<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await call().catch(async (error) => {
        const needsToken =
          /user name is empty|invalid auth token|permission denied|revision of auth/;
        if (this.#user === undefined || !needsToken.test(reasonOf(error))) throw error;
        await this.#client.authenticate(...this.#user);
        return await call();
      });
    } catch (error) {
      if (error instanceof DOMException) throw error;
      const reason = printable(reasonOf(error));
      const advice = ADVICE_BY_ERROR_PATTERN.find(([pattern]) => pattern.test(reason))?.[1];
      throw new CommandFailure(
        `Cannot read etcd at ${this.#client.url}: ${reason}${advice ? ` (${advice})` : ""}`,
        { code: "server_failed" },
      );
    }
  }
}

/** Returns the size of a key with its value. */
export function etcdPairBytes({ key, value }: EtcdPair): number {
  return key.length + value.length;
}

function parseUserAndPassword(
  { flags, context }: Invocation<never, EtcdFlagName>,
): [name: string, password: string] | undefined {
  const [name, ...rest] = flags.get("user")?.split(":") ?? [];
  if (name === undefined) return undefined;
  const password = rest.length > 0 ? rest.join(":") : context.env("RAFTKV_ETCD_PASSWORD");
  if (password !== undefined) return [name, password];
  throw new UsageError("Cannot use --user: Give NAME:PASSWORD, or set RAFTKV_ETCD_PASSWORD");
}
