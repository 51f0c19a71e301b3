// Connects to any server of KV Connect, in version 2 or 3. It never sends the cluster's credentials.

import { keepsTls, withPlainTextCheck } from "@raftkv/client/runtime";
import { HttpClientsByOrigin } from "../connect/client_transport.ts";
import type { Invocation } from "../command.ts";
import { credentialsOf } from "../connect/credentials.ts";
import { EXIT } from "../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../failures.ts";
import { printable, shortened } from "../terminal/printable.ts";
import { parseDurationMsFlag } from "../parse/units.ts";
import { type KvConnectTransport, TIMEOUT_MS_DEFAULT } from "./remote_database.ts";

/** How long before its token expires the metadata exchange of KV Connect is repeated. */
const TOKEN_RENEWAL_MARGIN_MS = 60_000;
const ERROR_TEXT_LENGTH_MAX = 200;

/** The endpoint and credentials that the metadata exchange of KV Connect has returned. */
interface EndpointAndCredentials {
  readonly endpoint: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly expiresAtMs: number;
}

/**
 * The read and write endpoints of a database on any KV Connect server. It authenticates with
 * `DENO_KV_ACCESS_TOKEN`.
 */
export class KvConnectServerTransport implements KvConnectTransport {
  readonly #url: string;
  readonly #token: string;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  readonly #connections: HttpClientsByOrigin;
  readonly #fetch = withPlainTextCheck(
    (url, init) => fetch(url, { ...init, ...this.#connections.to(url) }),
    { endpoints: [], proofs: new Map(), nowMs: () => performance.now() },
  );
  #access: EndpointAndCredentials | undefined;

  /** @throws {UsageError} if the URL is invalid, or there is no token */
  constructor(invocation: Invocation, { url, signal }: { url: string; signal: AbortSignal }) {
    if (!URL.canParse(url)) throw new UsageError(`Cannot use "${url}": It is not a URL`);
    this.#url = url;
    this.#token = invocation.context.env("DENO_KV_ACCESS_TOKEN")?.trim() ?? "";
    if (this.#token === "") {
      throw new UsageError(`Cannot use the Deno KV server at ${url}: Set DENO_KV_ACCESS_TOKEN`);
    }
    this.#timeoutMs = parseDurationMsFlag(invocation.flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
    this.#signal = signal;
    const ca = credentialsOf(invocation, []).tls?.ca;
    this.#connections = new HttpClientsByOrigin(ca === undefined ? undefined : { ca });
  }

  read(message: Uint8Array): Promise<Uint8Array> {
    return this.#call("snapshot_read", message);
  }

  write(message: Uint8Array): Promise<Uint8Array> {
    return this.#call("atomic_write", message);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve(this.#connections.close());
  }

  async #call(path: string, message: Uint8Array): Promise<Uint8Array> {
    if (
      this.#access === undefined || this.#access.expiresAtMs < Date.now() + TOKEN_RENEWAL_MARGIN_MS
    ) {
      this.#access = await this.#exchangeMetadata();
    }
    const { endpoint, headers } = this.#access;
    if (!keepsTls([this.#url], endpoint)) {
      throw this.#failure(`It names the endpoint ${endpoint}, which has no TLS`);
    }
    const isWrite = path === "atomic_write";
    // RaftKV's mounted API requires the key, and other servers ignore it.
    const key = isWrite ? { "idempotency-key": crypto.randomUUID() } : {};
    const request = { headers: { ...headers, ...key }, body: message as BodyInit, isWrite };
    return await this.#post(`${endpoint}/${path}`, request);
  }

  async #exchangeMetadata(): Promise<EndpointAndCredentials> {
    const body = await this.#post(this.#url, {
      headers: { "authorization": `Bearer ${this.#token}`, "content-type": "application/json" },
      body: JSON.stringify({ supportedVersions: [2, 3] }),
    });
    try {
      const { version, databaseId, endpoints, token, expiresAt } = JSON.parse(
        new TextDecoder().decode(body),
      );
      const { url } = endpoints.find((each: { consistency: string }) =>
        each.consistency === "strong"
      );
      const headers = {
        "authorization": `Bearer ${token}`,
        "content-type": "application/x-protobuf",
        "x-denokv-version": `${version}`,
        "x-denokv-database-id": databaseId,
      };
      return {
        endpoint: new URL(url, this.#url).href.replace(/\/$/, ""),
        headers,
        expiresAtMs: Date.parse(expiresAt),
      };
    } catch {
      throw this.#failure("Its response does not follow the KV Connect protocol");
    }
  }

  async #post(
    url: string,
    { isWrite = false, ...init }: RequestInit & { readonly isWrite?: boolean },
  ): Promise<Uint8Array> {
    this.#signal.throwIfAborted();
    // Ctrl-C must not abort a write that is in flight, because its outcome would then be unknown.
    const timeout = AbortSignal.timeout(this.#timeoutMs);
    const signal = isWrite ? timeout : AbortSignal.any([this.#signal, timeout]);
    let status: number | undefined;
    try {
      const response = await this.#fetch(url, { ...init, method: "POST", signal });
      ({ status } = response);
      if (response.ok) return await response.bytes();
      const reason = shortened(printable((await response.text()).trim()), ERROR_TEXT_LENGTH_MAX);
      const advice = status === 401 ? " (check DENO_KV_ACCESS_TOKEN)" : "";
      throw new Error(`HTTP ${status}: ${reason}${advice}`);
    } catch (error) {
      if (!isWrite) this.#signal.throwIfAborted();
      const reason = reasonOf((error as Error).cause ?? error);
      // A refused connection proves nothing: `fetch` may be sending the write for the second time.
      const isRefused = status !== undefined && status >= 400 && status < 500;
      throw this.#failure(reason.replace(/^.*client error \(\w+\): /s, ""), isWrite && !isRefused);
    }
  }

  #failure(reason: string, isUnknown = false): CommandFailure {
    const message = `Cannot use the Deno KV server at ${this.#url}: ${reason}`;
    return new CommandFailure(message, {
      code: "server_failed",
      exitCode: isUnknown ? EXIT.unknown : EXIT.failed,
    });
  }
}
