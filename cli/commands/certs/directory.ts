// Creates the certificates, the secret and the root token in the directory of `raftkv certs`.

import { randomBytes, X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { existsSync } from "@std/fs/exists";
import { readCertificates } from "@raftkv/server/credentials";
import { LOOPBACK_HOSTS, parseCertificateHosts } from "@raftkv/server/certificate-hosts";
import {
  authorityName,
  type CertAndKey,
  createAuthority,
  issue,
  type Subject,
} from "@raftkv/transport/issue";
import { UsageError } from "../../failures.ts";

/**
 * Parses the nodes and clients of a command line.
 *
 * @throws {UsageError} if a name, a host or the number of days is invalid
 */
export function parseSubjects(
  { nodes, clients, days }: {
    readonly nodes: readonly string[];
    readonly clients: readonly string[];
    readonly days: number;
  },
): readonly Subject[] {
  if (days > 3_650) throw new UsageError(`Cannot read --days: Expected at most 3650: ${days}`);
  const local = ["n1", "n2", "n3"].map((name) => `${name}=localhost`);
  const subjects = [
    ...(nodes.length + clients.length === 0 ? local : nodes).map(parseNodeSubject),
    ...clients.map((name) => ({ name, hosts: [] })),
  ];
  const taken = new Set(["ca"]);
  for (const { name } of subjects) {
    if (!/^\w[\w.-]{0,63}$/.test(name) || taken.has(name.toLowerCase())) {
      throw new UsageError(
        `Cannot read NAME: Expected a unique name of letters, digits, dots or dashes, other than ca: "${name}"`,
      );
    }
    taken.add(name.toLowerCase());
  }
  return subjects.map((subject) => ({ ...subject, days }));
}

function parseNodeSubject(text: string): Omit<Subject, "days"> {
  const [, name = "", list = ""] = /^([^=]*)=(.*)$/.exec(text) ?? [];
  const hosts = parseCertificateHosts(list);
  if (hosts !== null) return { name, hosts: [...hosts, ...LOOPBACK_HOSTS] };
  throw new UsageError(
    `Cannot read NAME=HOSTS: Expected hosts without scheme and port, as in n1=10.0.0.1: "${text}"`,
  );
}

/**
 * Writes the certificates, secret and root token that the directory lacks, each certificate with a
 * new key. With `renews`, it also replaces the certificates and keys of `subjects`. Returns the
 * names of the written and the kept files.
 *
 * @throws {UsageError} if another program created the CA, or a certificate that would be kept has
 * another CA or other hosts, or a key that would be kept has no certificate; nothing is written then
 */
export function writeMissingOrRenewedCredentials(
  directory: string,
  { subjects, renews }: { readonly subjects: readonly Subject[]; readonly renews: boolean },
): Record<"written" | "kept", readonly string[]> {
  const has = (name: string) => existsSync(join(directory, name));
  const files = new Map<string, string | null>();
  const add = (name: string, pair: CertAndKey | null) =>
    files.set(`${name}.key`, pair?.key ?? null).set(`${name}.crt`, pair?.cert ?? null);
  const isNew = !has("ca.crt") && !has("ca.key");
  const authority = isNew ? createAuthority() : readCertAndKey(directory, "ca");
  const issuer = `CN=${authorityName(authority.key)}`;
  if (new X509Certificate(authority.cert).subject !== issuer) {
    throw new UsageError(
      `Cannot use ca.crt in "${directory}": Another program created this CA, and must issue the certificates`,
    );
  }
  add("ca", isNew ? authority : null);
  for (const name of ["secret", "root.token"]) {
    files.set(
      name,
      has(name)
        ? null
        : `${name === "secret" ? "" : "rkv_"}${randomBytes(32).toString("base64url")}\n`,
    );
  }
  for (const subject of subjects) {
    const { name } = subject;
    const keeps = !renews && has(`${name}.crt`);
    if (!renews && !keeps && has(`${name}.key`)) {
      throw new UsageError(
        `Cannot keep ${name}.key: ${name}.crt is missing; put it back, or replace the key with --renew`,
      );
    }
    const made = issue(authority.key, subject);
    if (keeps && issuerAndAltNames(readCertAndKey(directory, name)) !== issuerAndAltNames(made)) {
      throw new UsageError(
        `Cannot keep ${name}.crt: It has other hosts or another CA; use --renew`,
      );
    }
    add(name, keeps ? null : made);
  }
  Deno.mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) {
    if (text !== null) writeFileAtomically(join(directory, name), text);
  }
  const { written = [], kept = [] } = Object.groupBy(
    files.keys(),
    (name) => files.get(name) === null ? "kept" : "written",
  );
  return { written, kept };
}

function issuerAndAltNames({ cert }: CertAndKey): string {
  const { issuer, subjectAltName } = new X509Certificate(cert);
  return `${issuer} ${subjectAltName}`;
}

function readCertAndKey(directory: string, name: string): CertAndKey {
  const file = (source: string) => ({ path: join(directory, source), source });
  return readCertificates({ cert: file(`${name}.crt`), key: file(`${name}.key`), ca: null });
}

/**
 * Writes a file atomically, so that a node never reads a partial one. Only certificates are
 * world-readable.
 */
function writeFileAtomically(path: string, text: string): void {
  const unfinished = `${path}.${crypto.randomUUID()}`;
  writeFileSync(unfinished, text, { mode: path.endsWith(".crt") ? 0o644 : 0o600, flush: true });
  Deno.renameSync(unfinished, path);
}
