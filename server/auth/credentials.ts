// The present certificates, secrets and root token of a node.

import { errorMessageOf } from "@raftkv/core";
import { VOUCHED } from "@raftkv/core/kv";
import { bareHostOfUrl } from "@raftkv/transport";
import {
  type Certificates,
  fittingInHandshake,
  readChain,
  readSecrets,
  readServerCertificates,
  readToken,
} from "../config/credential_files.ts";
import type { EarliestCertificateExpiry } from "../config/certificate_check.ts";
import { DerivedCertificates, secretsWithCa } from "../config/derived_ca.ts";
import { isLoopback, urlOfAddress } from "../config/listen_address.ts";
import type { SecurityConfig } from "../config/security.ts";
import { derivedTlsOf, type TlsConfig } from "../config/tls_settings.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import {
  CertificateValidator,
  type CertificateValidatorOptions,
  type Handshake,
} from "./certificate_validator.ts";
import { deriveMemberToken, hashToken } from "./tokens.ts";
import { repeat } from "../host/clock.ts";
import type { Clock, Timer } from "../host/host.ts";
import { FLAG_NAMES, type SettingNames } from "../config/setting_names.ts";

/** The credentials that are read from files, by the names that events use for them. */
interface ReloadableCredentials {
  certificates: Certificates | null;
  secret: readonly string[];
  "root token": string | null;
}

type SecretsAndRootToken = Omit<ReloadableCredentials, "certificates">;

interface CredentialsOptions {
  readonly clock: Clock;
  /** Tests certificates that pass the static checks. Without it, those checks alone decide. */
  readonly handshake?: Handshake;
  /** Receives an event when credentials are reloaded, cannot be reloaded, or are faulty. */
  readonly onEvent?: (event: NodeEvent) => void;
}

/** The state of a node's certificates, secret and root token, for status and metrics. */
export interface CredentialsStatus {
  /** The certificate of the chain that expires first; null without TLS. */
  readonly certificate: EarliestCertificateExpiry | null;
  /** The kinds of credentials, such as "secret", whose changed files the node could not load. */
  readonly unusable: readonly string[];
  /** Problems of the credentials that are in use, one message each. */
  readonly faults: readonly string[];
  readonly requiresTls: boolean;
}

/**
 * Holds a node's certificates, secrets and root token, and reloads their files once a second. It
 * polls because a file watcher would miss the symbolic links that Kubernetes replaces.
 */
export class Credentials implements Disposable {
  /** Whether TLS is optional, required or mutual on this node; null without a certificate. */
  readonly tlsMode: TlsConfig["mode"] | null;
  readonly #readers: {
    readonly [Part in keyof ReloadableCredentials]: () => ReloadableCredentials[Part];
  };
  readonly #appToken: string | null;
  readonly #content: SecretsAndRootToken;
  readonly #onEvent: (event: NodeEvent) => void;
  readonly #timer: Pick<Timer, "cancel"> | undefined;
  /**
   * The last reload error of each kind of credential, so that the same error is reported only once.
   */
  readonly #problems = new Map<keyof ReloadableCredentials, string>();
  readonly #watchers: ((certificates: Certificates) => void)[] = [];
  readonly #validatorOptions: CertificateValidatorOptions;
  /** The certificates in use; null without TLS. */
  #inUse: CertificateValidator | null;
  /**
   * The newest certificates that were read but are not in use, because their check is pending or
   * failed.
   */
  #candidate: CertificateValidator | null = null;
  /**
   * The problems of the credentials in use that were already reported, so that none is reported
   * twice.
   */
  #faults: readonly string[] = [];
  #builtInByHash: ReadonlyMap<string, string> | null = null;
  readonly #secretSetting: Parameters<typeof secretsWithCa>[1];
  readonly #derived = new DerivedCertificates();
  /** The hosts of a derived certificate; null for any other certificate. */
  readonly #derivedHosts: Set<string> | null;
  /** The variants of the certificates in use, by the further address that each names. */
  readonly #byLocalHost = new Map<string, Certificates>();

  /** @throws {ConfigError} if a file cannot be used */
  constructor(
    config: SecurityConfig & { readonly tls?: TlsConfig; readonly names?: SettingNames },
    options: CredentialsOptions,
  ) {
    const { clock, onEvent = () => {} } = options;
    const { secret, secretFile, rootToken = null, rootTokenFile, tls, names = FLAG_NAMES } = config;
    this.#secretSetting = { source: secretFile?.source ?? names.sourceOf("secret"), names };
    const derived = derivedTlsOf(config);
    const isDerived = derived !== null;
    this.#derivedHosts = derived && new Set(derived.hosts);
    const read = this.#readers = {
      certificates: () => tls === undefined ? null : this.#readCertificates(tls),
      secret: () => {
        const all = secretFile ? readSecrets(secretFile) : secret === null ? [] : [secret];
        if (isDerived) secretsWithCa(all, this.#secretSetting);
        return all;
      },
      "root token": () => rootTokenFile === undefined ? rootToken : readToken(rootTokenFile),
    };
    this.#appToken = config.appToken ?? null;
    this.tlsMode = tls?.mode ?? null;
    this.#content = { secret: read.secret(), "root token": read["root token"]() };
    const certificates = read.certificates();
    this.#onEvent = onEvent;
    const use = tls?.use ?? { isServer: true, isClient: false, url: null };
    // The trial handshake finds kinds of keys that the runtime cannot use. Derived ones are of one kind.
    const handshake = isDerived ? null : options.handshake ?? null;
    this.#validatorOptions = { use, clock, handshake, onChange: () => this.reload() };
    this.#inUse = certificates && new CertificateValidator(certificates, this.#validatorOptions);
    this.#reportFaults();
    if (secretFile ?? rootTokenFile ?? tls) {
      this.#timer = repeat(clock, RELOAD_INTERVAL_MS, () => this.reload());
    }
  }

  /** The certificates in use; null without TLS. Each change gives a new object. */
  get certificates(): Certificates | null {
    return this.#inUse?.certificates ?? null;
  }

  /** The state of the credentials, for status and metrics. */
  get gauges(): CredentialsStatus {
    const { requiresTls } = this;
    const certificate = this.#inUse?.chain.expiry ?? null;
    return { certificate, unusable: [...this.#problems.keys()], faults: this.#faults, requiresTls };
  }

  /** The cluster secrets that the node accepts from peers. It authenticates itself with the first. */
  get secrets(): readonly string[] {
    return this.#content.secret;
  }

  /** Whether the node has a root token. */
  get hasRootToken(): boolean {
    return this.#content["root token"] !== null;
  }

  /**
   * Maps the hash of each token that the node knows from its own settings (root token, its app's
   * token, member tokens) to the built-in credential that it stands for.
   */
  get builtInByHash(): ReadonlyMap<string, string> {
    const { secret: secrets, "root token": root } = this.#content;
    return this.#builtInByHash ??= new Map([
      ...secrets.map((secret) => [hashToken(deriveMemberToken(secret)), VOUCHED.member] as const),
      ...secrets.length > 0 ? [] : [[hashToken(deriveMemberToken()), VOUCHED.visitor] as const],
      ...[root, this.#appToken].filter((token) => token !== null)
        .map((token) => [hashToken(token), VOUCHED.root] as const),
    ]);
  }

  /** Whether the node requires TLS, because its mode is `required` or `mutual`. */
  get requiresTls(): boolean {
    return this.tlsMode === "required" || this.tlsMode === "mutual";
  }

  /**
   * Changes `http:` or `ws:` in a URL to its TLS form if the node requires TLS. A member's URL in
   * the log may date from before TLS was turned on.
   */
  secured(url: string): string {
    return this.requiresTls ? url.replace(/^(http|ws):/, "$1s:") : url;
  }

  /** Makes a derived certificate valid at once for a URL of the node. */
  coverUrl(url: string): void {
    const host = bareHostOfUrl(url);
    if (this.#derivedHosts === null || this.#derivedHosts.has(host)) return;
    this.#derivedHosts.add(host);
    this.reload();
  }

  /**
   * Returns the certificates for a connection that has arrived at an address. If the settings give no
   * URL, a derived certificate names that address too: a node on `0.0.0.0` has no other way to know its
   * addresses without a further permission. It names no other found address, so that it does not depend
   * on who has connected since the start.
   */
  certificatesAt(address: string | undefined): Certificates | null {
    const usual = this.certificates;
    if (usual === null || this.#derivedHosts === null || address === undefined) return usual;
    if (this.#validatorOptions.use.url !== null || isLoopback(address)) return usual;
    const url = urlOfAddress({ host: address.replace(/^::ffff:(?=\d+\.)/, ""), port: 0 });
    if (!URL.canParse(url)) return usual;
    const host = bareHostOfUrl(url);
    if (this.#byLocalHost.size >= LOCAL_HOSTS_MAX) return this.#byLocalHost.get(host) ?? usual;
    return this.#byLocalHost.getOrInsertComputed(host, () => ({
      ...usual,
      ...this.#derived.issue([...this.#derivedHosts!, host]),
    }));
  }

  /** Calls back after each change of the certificates, for as long as the credentials live. */
  watchCertificates(onChange: (certificates: Certificates) => void): void {
    this.#watchers.push(onChange);
  }

  /**
   * Reads the credential files again. If one kind of credential cannot be loaded, its old value
   * stays.
   */
  reload(): void {
    for (const what of ["secret", "certificates", "root token"] as const) {
      try {
        if (what === "certificates") this.#reloadCertificates();
        else this.#reloadSecret(what);
        this.#problems.delete(what);
      } catch (error) {
        const reason = errorMessageOf(error);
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
    this.#inUse?.[Symbol.dispose]();
    this.#candidate?.[Symbol.dispose]();
  }

  #reloadSecret<Part extends keyof SecretsAndRootToken>(what: Part): void {
    const content = this.#readers[what]();
    if (isSame(content, this.#content[what])) return;
    this.#content[what] = content;
    this.#builtInByHash = null;
    this.#onEvent({ kind: "reloaded", what });
  }

  #readCertificates(tls: TlsConfig): Certificates {
    if (!("hosts" in tls)) return readServerCertificates(tls);
    const secrets = secretsWithCa(this.secrets, this.#secretSetting);
    const own = this.#derived.of(secrets, [...this.#derivedHosts!]);
    if (tls.ca === null) return own;
    return fittingInHandshake({ ...own, ca: own.ca + readChain(tls.ca) }, tls.ca);
  }

  #reloadCertificates(): void {
    const certificates = this.#readers.certificates();
    if (certificates === null || isSame(certificates, this.certificates)) return;
    if (this.#candidate === null || !isSame(certificates, this.#candidate.certificates)) {
      this.#candidate?.[Symbol.dispose]();
      this.#candidate = new CertificateValidator(certificates, this.#validatorOptions);
    }
    const renewal = this.#candidate;
    const result = renewal.check();
    // When the trial handshake ends, it triggers another reload.
    if (result.kind === "pending") return;
    // Keep the old certificates only if they still work. If both sets fail, switch to the new one.
    if (result.kind === "failed" && this.#certificateProblem() === null) {
      throw new Error(result.reason);
    }
    this.#inUse?.[Symbol.dispose]();
    this.#inUse = renewal;
    this.#candidate = null;
    this.#byLocalHost.clear();
    for (const onChange of this.#watchers) onChange(renewal.certificates);
    this.#onEvent({ kind: "reloaded", what: "certificates" });
  }

  /** Returns the reason why the certificates in use do not work, or null. */
  #certificateProblem(): string | null {
    const result = this.#inUse?.check();
    return result?.kind === "failed" ? result.reason : null;
  }

  /**
   * Reports new problems of the credentials in use. The node keeps running, because only a running
   * node can pick up corrected files.
   */
  #reportFaults(): void {
    const fault = this.#certificateProblem();
    const faults = [
      ...fault === null ? [] : [`Others will refuse the certificate of this node: ${fault}`],
      // Nodes of the last release treat the white space as part of the secret, so a node that trimmed it
      // could not connect to them.
      ...this.secrets.some((secret) => secret !== secret.trim())
        ? [SPACE_AROUND_SECRET_WARNING]
        : [],
    ];
    for (const reason of faults) {
      if (!this.#faults.includes(reason)) this.#onEvent({ kind: "faulty_credentials", reason });
    }
    this.#faults = faults;
  }
}

const RELOAD_INTERVAL_MS = 1_000;

/** A machine may accept a whole network of addresses, and each costs a new certificate. */
const LOCAL_HOSTS_MAX = 64;

const SPACE_AROUND_SECRET_WARNING =
  "The secret begins or ends with white space, which is part of it: " +
  "Members whose secret lacks that space cannot connect";

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
