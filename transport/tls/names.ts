// Compares the subject alternative names of a certificate with a host, and with the name constraints
// of a CA.

import { isIP } from "node:net";
import type { Certificate } from "./certificate.ts";
import type { DerElement } from "./der.ts";
import { latin1Of, printable } from "./distinguished_name.ts";

/** Returns the host names and addresses of a certificate, for a message. */
export function certificateHosts({ names }: Certificate): string[] {
  return names.flatMap(({ tag, content }) =>
    tag === DNS_NAME_TAG
      ? [printable(decodeDnsName(content))]
      : tag === IP_ADDRESS_TAG
      ? [formatIpAddress(content)]
      : []
  );
}

/**
 * Returns the host of a URL in the form that certificates use: without IPv6 brackets or a trailing
 * dot.
 */
export function bareHostOfUrl(url: string | URL): string {
  return new URL(url).hostname.replace(/^\[|\]$|\.$/g, "");
}

/**
 * Whether a certificate is valid for `host`, which must come from {@linkcode bareHostOfUrl}. A wildcard
 * stands for the whole first label, before at least two others (RFC 9525, section 6.3). The common
 * name does not count.
 */
export function isValidForHost({ names }: Certificate, host: string): boolean {
  if (isIP(host) !== 0) {
    return names.some(({ tag, content }) =>
      tag === IP_ADDRESS_TAG && formatIpAddress(content) === host
    );
  }
  const wildcard = host.split(".").length > 2 ? host.replace(/^[^.]+/, "*") : host;
  return names.some(({ tag, content }) =>
    tag === DNS_NAME_TAG && [host, wildcard].includes(decodeDnsName(content))
  );
}

/**
 * Whether the name constraints of a CA allow a certificate (RFC 5280, section 4.2.1.10). Only
 * constraints on host names and IP addresses are evaluated. A constraint on any other type of name
 * rejects all names of that type.
 */
export function nameConstraintsAllow(authority: Certificate, certificate: Certificate): boolean {
  const { permitted, excluded } = authority;
  // The subject counts as a directory name.
  const names = [...certificate.names, { tag: DIRECTORY_NAME_TAG, content: new Uint8Array() }];
  if (names.length * (permitted.length + excluded.length) > CONSTRAINT_COMPARISONS_MAX) {
    return false;
  }
  return names.every(({ tag, content }) => {
    const inside = constraintsForNameType(permitted, tag);
    const outside = constraintsForNameType(excluded, tag);
    if (inside.length + outside.length === 0) return true;
    const form = CONSTRAINT_MATCHERS_BY_TAG.get(tag & TAG_NUMBER_MASK);
    if (form === undefined || tag !== form.tag || !form.isValid(content)) return false;
    return (inside.length === 0 || inside.some((base) => form.isWithin(content, base))) &&
      !outside.some((base) => form.mayOverlap(content, base));
  });
}

function constraintsForNameType(subtrees: readonly DerElement[], tag: number): Uint8Array[] {
  return subtrees.filter((each) => (each.tag & TAG_NUMBER_MASK) === (tag & TAG_NUMBER_MASK))
    .map(({ content }) => content);
}

/** A type of name, DNS or IP, for which name constraints can be evaluated. */
interface ConstraintRulesForNameType {
  readonly tag: number;
  isValid(name: Uint8Array): boolean;
  /** Whether every host that the name stands for is in the subtree. */
  isWithin(name: Uint8Array, base: Uint8Array): boolean;
  /** Whether any host that the name stands for may be in the subtree. */
  mayOverlap(name: Uint8Array, base: Uint8Array): boolean;
}

function isInDomain(name: Uint8Array, base: Uint8Array): boolean {
  const host = decodeDnsName(name);
  const domain = decodeDnsName(base);
  return domain === "" || host === domain ||
    host.endsWith(domain.startsWith(".") ? domain : `.${domain}`);
}

function isInNetwork(address: Uint8Array, base: Uint8Array): boolean {
  return base.length === 2 * address.length &&
    address.every((byte, at) => ((byte ^ base[at]!) & base[address.length + at]!) === 0);
}

function decodeDnsName(bytes: Uint8Array): string {
  return latin1Of(bytes).toLowerCase();
}

function formatIpAddress(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  if (bytes.length !== 16) return "?";
  return bareHostOfUrl(`http://[${bytes.toHex().match(/.{4}/g)!.join(":")}]`);
}

/** The tags of a GeneralName. */
const DNS_NAME_TAG = 0x82;
const DIRECTORY_NAME_TAG = 0xa4;
const IP_ADDRESS_TAG = 0x87;
const TAG_NUMBER_MASK = 0x1f;

const CONSTRAINT_MATCHERS_BY_TAG: ReadonlyMap<number, ConstraintRulesForNameType> = new Map([
  [DNS_NAME_TAG & TAG_NUMBER_MASK, {
    tag: DNS_NAME_TAG,
    isValid: (name) =>
      name.length <= 253 && decodeDnsName(name).split(".").every((label) => label !== ""),
    isWithin: isInDomain,
    mayOverlap: (name, base) =>
      isInDomain(name, base) || decodeDnsName(name) === decodeDnsName(base).replace(/^[^.]+/, "*"),
  }],
  [IP_ADDRESS_TAG & TAG_NUMBER_MASK, {
    tag: IP_ADDRESS_TAG,
    isValid: ({ length }) => length === 4 || length === 16,
    isWithin: isInNetwork,
    mayOverlap: (name, base) =>
      isInNetwork(name, base) || (base.length !== 8 && base.length !== 32),
  }],
]);

/** The most comparisons of names with constraints, for one certificate and one CA. */
const CONSTRAINT_COMPARISONS_MAX = 20_000;
