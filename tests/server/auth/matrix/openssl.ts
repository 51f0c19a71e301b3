// Certificates that the program openssl makes and judges.

import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { shell } from "../../../deploy/namespaces.ts";

/** One certificate. */
export interface Spec {
  /** The lines of its extensions; null makes it of version 1. */
  readonly extensions?: string | null;
  readonly subject?: string;
  readonly key?: keyof typeof KEYS;
  readonly dates?: keyof typeof DATES;
  readonly digest?: string;
  /** Whether its issuer signs with RSA-PSS. */
  readonly isPss?: boolean;
  /** The mask of the string types in its subject. */
  readonly strings?: number;
}

/** The files of a peer, and of the side that judges it. */
export interface Made {
  readonly directory: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A chain, and what is known of it. */
export interface ChainSpec {
  /** From a self-signed certificate down to that of the peer. */
  readonly chain: readonly Spec[];
  /** The indexes of the certificates in the CA file; the first if not given. */
  readonly trusted?: readonly number[];
  /** The indexes of those that the peer sends after its own; the intermediate ones if not given. */
  readonly sent?: readonly number[];
  /** Whether the CA file has a root of the same name, with another key, in place of the first. */
  readonly isTwinTrusted?: boolean;
}

export const AUTHORITY = "basicConstraints=critical,CA:TRUE";
export const HOSTS = "subjectAltName=DNS:localhost,IP:127.0.0.1";

const curve = (name: string) => `-algorithm EC -pkeyopt ec_paramgen_curve:${name}`;
const rsa = (bits: number) => `-algorithm RSA -pkeyopt rsa_keygen_bits:${bits}`;

const KEYS = {
  p256: curve("P-256"),
  p384: curve("P-384"),
  p521: curve("P-521"),
  secp256k1: curve("secp256k1"),
  ed25519: "-algorithm ED25519",
  ed448: "-algorithm ED448",
  rsa1024: rsa(1_024),
  rsa: rsa(2_048),
  // More primes are found faster, and the public key does not show them.
  rsa8192: `${rsa(8_192)} -pkeyopt rsa_keygen_primes:5`,
};

const DATES = {
  current: "-startdate 20200101000000Z -enddate 20990101000000Z",
  expired: "-startdate 20200101000000Z -enddate 20210101000000Z",
  early: "-startdate 20980101000000Z -enddate 20990101000000Z",
};

/** Makes chains in a directory of its own. */
export class OpenSsl implements Disposable {
  readonly #files = new TemporaryDirectory();
  #count = 0;

  /** Writes `ca.crt`, `peer.crt` and `peer.key` into a new directory. */
  async make({ chain, trusted = [0], sent, isTwinTrusted }: ChainSpec): Promise<Made> {
    const directory = `${this.#files.path}/${this.#count++}`;
    Deno.mkdirSync(directory);
    const last = chain.length - 1;
    const files = (indexes: readonly number[]) => indexes.map((at) => `${at}.crt`).join(" ");
    const defaults = (at: number): Spec =>
      at === last
        ? { subject: "/CN=peer", extensions: HOSTS }
        : { subject: `/CN=ca${at}`, extensions: AUTHORITY };
    const lines = [
      ...chain.map((spec, at) => linesFor({ ...defaults(at), ...spec }, { name: at, by: at - 1 })),
      `cat ${files(trusted)} >ca.crt`,
      `cat ${files([last, ...sent ?? [...chain.keys()].slice(1, -1).reverse()])} >peer.crt`,
      `cp ${last}.key peer.key`,
      isTwinTrusted ? linesFor({ ...defaults(0), ...chain[0] }, { name: "ca", by: -1 }) : "",
    ];
    await shell(lines.join("\n"), directory);
    const read = (name: string) => Deno.readTextFileSync(`${directory}/${name}`);
    return { directory, ca: read("ca.crt"), cert: read("peer.crt"), key: read("peer.key") };
  }

  [Symbol.dispose](): void {
    this.#files[Symbol.dispose]();
  }
}

/** Returns the commands for a certificate. An issuer of -1 makes it self-signed. */
function linesFor(spec: Spec, { name, by }: { name: number | string; by: number }): string {
  const { key = "p256", dates = "current", digest = "sha256", strings = 0x2000 } = spec;
  const request = `openssl req -config conf -utf8 -key ${name}.key -subj '${spec.subject}'`;
  const issuer = by < 0 ? `-selfsign -keyfile ${name}.key` : `-cert ${by}.crt -keyfile ${by}.key`;
  const pss = spec.isPss ? "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest" : "";
  // Large keys take seconds to make, so chains share them. Those within a chain all differ.
  const keyFile = `../${key}_${name}.key`;
  // From OpenSSL 3.2 on, version 1 needs a flag.
  const oldest = `${request} -x509 $(openssl req -help 2>&1 | grep -o -m1 -e -x509v1)`;
  return `: >index
cat >conf <<'END'
[req]
distinguished_name=any
string_mask=MASK:${strings}
[ca]
default_ca=issuer
[issuer]
database=index
new_certs_dir=.
rand_serial=yes
serial=serial
policy=any
[any]
[company]
O=Shop
[extensions]
${spec.extensions ?? ""}
END
[ -e ${keyFile} ] || openssl genpkey ${KEYS[key]} -out ${keyFile}
cp ${keyFile} ${name}.key
${
    spec.extensions === null
      ? `${oldest} ${by < 0 ? "" : `-CA ${by}.crt -CAkey ${by}.key`} -out ${name}.crt`
      : `${request} -new -out csr
openssl ca -config conf -batch -notext -preserveDN -in csr ${issuer} ${DATES[dates]} \
  -md ${digest} ${pss} -extensions extensions -out ${name}.crt`
  }`;
}

/** Whether the commands succeed in the directory of a chain. */
export function succeeds(script: string, { directory }: Made): Promise<boolean> {
  return shell(script, directory).then(() => true, () => false);
}
