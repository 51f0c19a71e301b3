// The settings of TLS. Beyond loopback, a node uses plain text only if they say so.

import { bareHostOfUrl } from "@raftkv/transport";
import type { CertificateUse } from "./certificate_check.ts";
import {
  choiceSetting,
  ConfigError,
  filePathSetting,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";
import { type NamedFile, readFilePathSetting, type TlsFiles } from "./credential_files.ts";
import { LOOPBACK_HOSTS, parseCertificateHosts } from "./certificate_hosts.ts";
import { isLoopback, urlOfAddress } from "./listen_address.ts";
import { describeSecret } from "./security.ts";
import type { SettingNames } from "./setting_names.ts";

/**
 * The connections that a node serves, apart from health probes. `off`: only plain ones. `optional`: with
 * or without TLS, for use while a cluster migrates. `required`: only TLS. `mutual`: only TLS with a
 * client certificate.
 */
export type TlsMode = "off" | "optional" | "required" | "mutual";

/** The settings of a node that derives its certificates from the cluster secret. */
interface DerivedTls {
  /** The hosts that its certificate names, apart from its URL in the log. */
  readonly hosts: readonly string[];
  /** The file with further CAs to trust, or null. */
  readonly ca: NamedFile | null;
  /** Whether `--tls-mode` is given, so that the operator knows of the CA. */
  readonly isExplicit: boolean;
}

/** The settings of a node that has TLS. */
export type TlsConfig = (TlsFiles | DerivedTls) & {
  /** Whether the node requires TLS, and client certificates. */
  readonly mode: Exclude<TlsMode, "off">;
  /**
   * The purposes for which the node checks its own certificate; if not given, those of a node
   * without peers.
   */
  readonly use?: CertificateUse;
};

/** The settings of TLS. */
export const TLS_SETTINGS = {
  tlsMode: choiceSetting<TlsMode>("tls-mode", {
    meaning: "off, optional, required, or mutual for client certificates " +
      "(default required, but off on loopback without certificate files)",
    placeholder: "MODE",
    names: ["off", "optional", "required", "mutual"],
  }),
  tlsHosts: {
    name: "tls-hosts",
    meaning: "further hosts for the certificate that is derived from the secret",
    placeholder: "HOSTS",
    expected: "names or addresses without scheme and port, as in kv.example.com,10.0.0.9",
    isList: true,
    parse: parseCertificateHosts,
  },
  tlsCert: filePathSetting("tls-cert", "certificate of this node in PEM, instead of a derived one"),
  tlsKey: filePathSetting("tls-key", "private key of the certificate"),
  tlsCa: filePathSetting("tls-ca", "CA certificates for verifying peers and clients"),
} as const;

/** Returns the ways on for a node whose cluster or clients may use plain text. */
export function plainTextRemedies(names: SettingNames): string {
  const [off, optional, required] = ["off", "optional", "required"]
    .map((mode) => names.of("tls-mode", mode));
  return `To keep plain text, as behind a mesh or a proxy that ends TLS, set ${off}. To add TLS ` +
    `to a cluster without it: (1) restart each node with ${optional}; (2) give the clients https ` +
    `URLs and the output of raftkv ca; (3) restart each node with https URLs and ${required}`;
}

/** The addresses of a node, and whether it has peers and a secret, from its other settings. */
interface NodeAddresses {
  /** The host on which it listens. */
  readonly host: string;
  /** Its own URL, if the settings give one. */
  readonly url: string | null;
  /** All URLs in its settings, by the setting that has them. */
  readonly urls: ReadonlyMap<Setting<unknown>, readonly string[]>;
  readonly hasPeers: boolean;
  readonly hasSecret: boolean;
}

/**
 * Reads the settings of TLS. Returns null if the node has none.
 *
 * @throws {ConfigError} if two settings contradict each other
 */
export function readTls(reader: SettingReader, node: NodeAddresses): TlsConfig | null {
  const { tlsCert, tlsKey, tlsCa, tlsMode, tlsHosts } = TLS_SETTINGS;
  const [cert = null, key = null, ca = null] = [tlsCert, tlsKey, tlsCa]
    .map((setting) => readFilePathSetting(reader, setting));
  const file = cert ?? key ?? ca;
  const further = reader.read(tlsHosts) ?? [];
  const given = reader.read(tlsMode);
  const urls = [...node.urls.values()].flat();
  const isLocal = [node.host, ...urls.map((url) => new URL(url).hostname)].every(isLoopback);
  const mode = given ?? (isLocal && file === null ? "off" : "required");
  const wrong = (reason: string) =>
    new ConfigError(file?.source ?? reader.sourceOf(tlsMode), reason);
  const { names } = reader;
  const [off, pair] = [
    names.of("tls-mode", "off"),
    `${names.of("tls-cert")} and ${names.of("tls-key")}`,
  ];
  if (mode === "off") {
    if (given === null) reader.refuseWithout(names.of("tls-mode", "required"), [tlsHosts]);
    if (file === null) return null;
    throw wrong(`With ${off}, the node uses no certificates`);
  }
  if ((cert === null) !== (key === null)) throw wrong(`TLS needs both ${pair}`);
  if (ca === null && (mode === "mutual" || (cert !== null && node.hasPeers))) {
    throw wrong(
      `To check the certificates of peers or clients, the node needs ${names.of("tls-ca")}`,
    );
  }
  const { url, hasPeers } = node;
  const common = { ca, mode, use: { isServer: true, isClient: hasPeers, url } };
  if (cert !== null && key !== null) {
    if (mode === "optional" || !url?.startsWith("http:")) return { ...common, cert, key };
    throw wrong(`With TLS, the URL of this node must begin with https: "${url}"`);
  }
  if (mode !== "optional") refuseHttpUrls(reader, node);
  if (!node.hasSecret) {
    throw wrong(`TLS needs a ${describeSecret(names)}, or ${pair}. For plain text, set ${off}`);
  }
  const own = [url, urlOfAddress({ host: node.host, port: 0 })]
    .flatMap((each) => each !== null && URL.canParse(each) ? bareHostOfUrl(each) : []);
  return { ...common, hosts: [...own, ...further, ...LOOPBACK_HOSTS], isExplicit: given !== null };
}

/** Returns the settings of a node that derives its certificates; null for any other. */
export function derivedTlsOf({ tls }: { readonly tls?: TlsConfig }): DerivedTls | null {
  return tls !== undefined && "hosts" in tls ? tls : null;
}

function refuseHttpUrls(reader: SettingReader, { urls }: NodeAddresses): void {
  for (const [setting, list] of urls) {
    const plain = list.find((url) => url.startsWith("http:"));
    if (plain === undefined) continue;
    throw new ConfigError(
      reader.sourceOf(setting),
      `The node requires TLS, so use https in place of "${plain}". ${
        plainTextRemedies(reader.names)
      }`,
    );
  }
}
