// The present certificates, secrets and root token of a node.

import { VOUCHED } from "@raftkv/core/kv";
import { CertificateChain, type CertificateUse } from "../config/certificate_check.ts";
import {
  type Certificates,
  readSecrets,
  readServerCertificates,
  readToken,
} from "../config/credential_files.ts";
import type { SecurityConfig, TlsMode } from "../config/security.ts";
import type { NodeGauges } from "../monitor/monitor.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { hashOf, memberTokenOf } from "./tokens.ts";
import { repeat } from "../host/clock.ts";
import type { Clock, Timer } from "../host/host.ts";

/** The content of the files. */
interface Content {
  certificates: Certificates | null;
  secret: readonly string[];
  "root token": string | null;
}

/** Dependencies of the credentials. */
export interface CredentialsOptions {
  readonly clock: Clock;
  /** Receives reloads and faults. */
  readonly onEvent?: (event: NodeEvent) => void;
}

/** Reads the files once a second: a watcher would miss the links that Kubernetes replaces. */
export class Credentials implements Disposable {
  /** The connections that the node serves; null without a certificate. */
  readonly tlsMode: TlsMode | null;
  readonly #readers: { readonly [Part in keyof Content]: () => Content[Part] };
  readonly #content: Content;
  readonly #onEvent: (event: NodeEvent) => void;
  readonly #clock: Clock;
  readonly #timer: Pick<Timer, "cancel"> | undefined;
  /** The last problem of each part, which is reported once. */
  readonly #problems = new Map<keyof Content, string>();
  readonly #watchers: ((certificates: Certificates) => void)[] = [];
  readonly #use: CertificateUse;
  /** The faults of the credentials in use, each of which is reported once. */
  #faults: readonly string[] = [];
  #vouched: ReadonlyMap<string, string> | null = null;

  /** @throws {ConfigError} if a file cannot be used */
  constructor(config: SecurityConfig, { clock, onEvent = () => {} }: CredentialsOptions) {
    const { secret, secretFile, rootToken = null, rootTokenFile, tls } = config;
    const read = this.#readers = {
      certificates: () => tls === undefined ? null : readServerCertificates(tls),
      secret: () =>
        secretFile !== undefined ? readSecrets(secretFile) : secret === null ? [] : [secret],
      "root token": () => rootTokenFile === undefined ? rootToken : readToken(rootTokenFile),
    };
    this.tlsMode = tls?.mode ?? null;
    this.#content = {
      certificates: read.certificates(),
      secret: read.secret(),
      "root token": read["root token"](),
    };
    this.#clock = clock;
    this.#onEvent = onEvent;
    this.#use = tls?.use ?? { isServer: true, isClient: false, url: null };
    this.#reportFaults();
    if (secretFile ?? rootTokenFile ?? tls) {
      this.#timer = repeat(clock, RELOAD_MS, () => this.reload());
    }
  }

  /** The certificates; another object after each change, and null without TLS. */
  get certificates(): Certificates | null {
    return this.#content.certificates;
  }

  /** The state of the credentials, for status and metrics. */
  get gauges(): Pick<NodeGauges, "certificate" | "unusable" | "faults" | "requiresTls"> {
    const { certificates, requiresTls } = this;
    const certificate = certificates === null ? null : chainOf(certificates, this.#clock).expiry;
    return { certificate, unusable: [...this.#problems.keys()], faults: this.#faults, requiresTls };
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

  /** Calls back after each change of the certificates, for as long as the credentials live. */
  watchCertificates(onChange: (certificates: Certificates) => void): void {
    this.#watchers.push(onChange);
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
    this.#reportFaults();
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
  }

  #reloadPart<Part extends keyof Content>(what: Part): void {
    const content = this.#readers[what]();
    if (JSON.stringify(content) === JSON.stringify(this.#content[what])) return;
    const fault = this.#faultOf({ ...this.#content, [what]: content });
    // If the old certificates are refused, too, there is nothing to keep.
    if (fault !== null && this.#faultOf(this.#content) === null) throw new Error(fault);
    this.#content[what] = content;
    this.#vouched = null;
    if (what === "certificates") this.#watchers.forEach((each) => each(this.certificates!));
    this.#onEvent({ kind: "reloaded", what });
  }

  #faultOf({ certificates }: Content): string | null {
    if (certificates === null) return null;
    return chainOf(certificates, this.#clock).faultFor(this.#use, this.#clock.dateMs());
  }

  /** Warns and goes on: a node that runs takes corrected files, and one that has ended does not. */
  #reportFaults(): void {
    const fault = this.#faultOf(this.#content);
    const faults = [
      ...fault === null ? [] : [`Others will refuse the certificate of this node: ${fault}`],
      // Earlier releases use the white space, so a node that trimmed it could not connect to them.
      ...this.secrets.some((secret) => secret !== secret.trim()) ? [SPACE_IN_SECRET] : [],
    ];
    for (const reason of faults) {
      if (!this.#faults.includes(reason)) this.#onEvent({ kind: "faulty_credentials", reason });
    }
    this.#faults = faults;
  }
}

const RELOAD_MS = 1_000;

const SPACE_IN_SECRET = "The secret begins or ends with white space, which is part of it: " +
  "Members whose secret lacks that space cannot connect";

/** The checks repeat every second, and the signatures need not. */
const CHAINS = new WeakMap<Certificates, CertificateChain>();

function chainOf(certificates: Certificates, clock: Clock): CertificateChain {
  const chain = CHAINS.get(certificates) ?? new CertificateChain(certificates, clock.dateMs());
  CHAINS.set(certificates, chain);
  return chain;
}
