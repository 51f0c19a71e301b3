/**
 * The present certificates, secrets and root token of a node.
 *
 * @module
 */

import { X509Certificate } from "node:crypto";
import { VOUCHED } from "@raftkv/core/kv";
import {
  type Certificates,
  readCertificates,
  readSecrets,
  readToken,
} from "../config/credential_files.ts";
import type { SecurityConfig, TlsMode } from "../config/security.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { hashOf, memberTokenOf } from "./tokens.ts";

/** The content of the files. */
interface Content {
  certificates: Certificates | null;
  secret: readonly string[];
  "root token": string | null;
}

/** Reads the files once a second: a watcher would miss the links that Kubernetes replaces. */
export class Credentials implements Disposable {
  /** The connections that the node serves; null without a certificate. */
  readonly tlsMode: TlsMode | null;
  readonly #readers: { readonly [Part in keyof Content]: () => Content[Part] };
  readonly #content: Content;
  readonly #onEvent: (event: NodeEvent) => void;
  readonly #timer: ReturnType<typeof setInterval> | undefined;
  /** The last problem of each part, which is reported once. */
  readonly #problems = new Map<keyof Content, string>();
  #vouched: ReadonlyMap<string, string> | null = null;

  /** @throws {ConfigError} if a file cannot be used */
  constructor(config: SecurityConfig, onEvent: (event: NodeEvent) => void = () => {}) {
    const { secret, secretFile, rootTokenFile, tls } = config;
    const read = this.#readers = {
      certificates: () => tls === undefined ? null : readCertificates(tls),
      secret: () =>
        secretFile !== undefined ? readSecrets(secretFile) : secret === null ? [] : [secret],
      "root token": () => rootTokenFile === undefined ? null : readToken(rootTokenFile),
    };
    this.tlsMode = tls?.mode ?? null;
    this.#content = {
      certificates: read.certificates(),
      secret: read.secret(),
      "root token": read["root token"](),
    };
    this.#onEvent = onEvent;
    if (secretFile ?? rootTokenFile ?? tls) {
      this.#timer = setInterval(() => this.reload(), RELOAD_MS);
    }
  }

  /** The certificates; another object after each change, and null without TLS. */
  get certificates(): Certificates | null {
    return this.#content.certificates;
  }

  /** The wall-clock time at which the node's certificate expires; null without TLS. */
  get expiresMs(): number | null {
    const { certificates } = this;
    return certificates === null
      ? null
      : Date.parse(new X509Certificate(certificates.cert).validTo);
  }

  /** The secrets that the node accepts. It uses the first. */
  get secrets(): readonly string[] {
    return this.#content.secret;
  }

  /** Whether the node has a root token. */
  get hasRootToken(): boolean {
    return this.#content["root token"] !== null;
  }

  /** The credentials of the tokens that follow from the files, by hash. */
  get vouched(): ReadonlyMap<string, string> {
    const { secret: secrets, "root token": root } = this.#content;
    return this.#vouched ??= new Map([
      ...secrets.map((secret) => [hashOf(memberTokenOf(secret)), VOUCHED.member] as const),
      ...secrets.length > 0 ? [] : [[hashOf(memberTokenOf()), VOUCHED.visitor] as const],
      ...root === null ? [] : [[hashOf(root), VOUCHED.root] as const],
    ]);
  }

  /** Whether the node sends nothing without TLS. */
  get requiresTls(): boolean {
    return this.tlsMode === "required" || this.tlsMode === "mutual";
  }

  /** Returns a URL with the scheme that the node uses: the log may have one from before TLS. */
  secured(url: string): string {
    return this.requiresTls ? url.replace(/^(http|ws):/, "$1s:") : url;
  }

  /** Reads the files. A part whose files cannot be used stays as it is. */
  reload(): void {
    for (const what of ["certificates", "secret", "root token"] as const) {
      try {
        this.#reloadPart(what);
        this.#problems.delete(what);
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        if (reason !== this.#problems.get(what)) {
          this.#onEvent({ kind: "not_reloaded", what, reason });
        }
        this.#problems.set(what, reason);
      }
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #reloadPart<Part extends keyof Content>(what: Part): void {
    const content = this.#readers[what]();
    if (JSON.stringify(content) === JSON.stringify(this.#content[what])) return;
    this.#content[what] = content;
    this.#vouched = null;
    this.#onEvent({ kind: "reloaded", what });
  }
}

const RELOAD_MS = 1_000;
