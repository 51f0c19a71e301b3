// Compares the subject alternative names of a certificate with a host, and with the name constraints
// of a CA.

import { isIP } from "node:net";
import type { Certificate } from "./certificate.ts";
import type { DerElement } from "./der.ts";
import { latin1Of, printable } from "./distinguished_name.ts";

/** Returns the host names and addresses of a certificate, for a message. */
export function hostsOf({ names }: Certificate): string[] {
  return names.flatMap(({ tag, content }) =>
    tag === DNS ? [printable(dnsOf(content))] : tag === IP ? [addressOf(content)] : []
  );
}

/**
 * Returns the host of a URL in the form that certificates use: without IPv6 brackets or a trailing
 * dot.
 */
export function hostOf(url: string | URL): string {
  return new URL(url).hostname.replace(/^\[|\]$|\.$/g, "");
}

/**
 * Whether a certificate is valid for `host`, which must come from {@linkcode hostOf}. A wildcard
 * stands for the whole first label, before at least two others (RFC 9525, section 6.3). The common
 * name does not count.
 */
export function isValidForHost({ names }: Certificate, host: string): boolean {
  if (isIP(host) !== 0) {
    return names.some(({ tag, content }) => tag === IP && addressOf(content) === host);
  }
  const wildcard = host.split(".").length > 2 ? host.replace(/^[^.]+/, "*") : host;
  return names.some(({ tag, content }) => tag === DNS && [host, wildcard].includes(dnsOf(content)));
}

/**
 * Whether the name constraints of a CA allow a certificate (RFC 5280, section 4.2.1.10). Only
 * constraints on host names and IP addresses are evaluated. A constraint on any other type of name
 * rejects all names of that type.
 */
export function nameConstraintsAllow(authority: Certificate, certificate: Certificate): boolean {
  const { permitted, excluded } = authority;
  // The subject counts as a directory name.
  const names = [...certificate.names, { tag: DIRECTORY, content: new Uint8Array() }];
  if (names.length * (permitted.length + excluded.length) > COMPARISONS_MAX) return false;
  return names.every(({ tag, content }) => {
    const inside = subtreesOfType(permitted, tag);
    const outside = subtreesOfType(excluded, tag);
    if (inside.length + outside.length === 0) return true;
    const form = NAME_TYPES.get(tag & NAME_TYPE_BITS);
    if (form === undefined || tag !== form.tag || !form.isValid(content)) return false;
    return (inside.length === 0 || inside.some((base) => form.isWithin(content, base))) &&
      !outside.some((base) => form.mayOverlap(content, base));
  });
}

function subtreesOfType(subtrees: readonly DerElement[], tag: number): Uint8Array[] {
  return subtrees.filter((each) => (each.tag & NAME_TYPE_BITS) === (tag & NAME_TYPE_BITS))
    .map(({ content }) => content);
}

/** A type of name, DNS or IP, for which name constraints can be evaluated. */
interface NameType {
  readonly tag: number;
  isValid(name: Uint8Array): boolean;
  /** Whether every host that the name stands for is in the subtree. */
  isWithin(name: Uint8Array, base: Uint8Array): boolean;
  /** Whether any host that the name stands for may be in the subtree. */
  mayOverlap(name: Uint8Array, base: Uint8Array): boolean;
}

function isInDomain(name: Uint8Array, base: Uint8Array): boolean {
  const host = dnsOf(name);
  const domain = dnsOf(base);
  return domain === "" || host === domain ||
    host.endsWith(domain.startsWith(".") ? domain : `.${domain}`);
}

function isInNetwork(address: Uint8Array, base: Uint8Array): boolean {
  return base.length === 2 * address.length &&
    address.every((byte, at) => ((byte ^ base[at]!) & base[address.length + at]!) === 0);
}

function dnsOf(bytes: Uint8Array): string {
  return latin1Of(bytes).toLowerCase();
}

function addressOf(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  if (bytes.length !== 16) return "?";
  return hostOf(`http://[${bytes.toHex().match(/.{4}/g)!.join(":")}]`);
}

/** The tags of a GeneralName. */
const DNS = 0x82;
const DIRECTORY = 0xa4;
const IP = 0x87;
const NAME_TYPE_BITS = 0x1f;

const NAME_TYPES: ReadonlyMap<number, NameType> = new Map([
  [DNS & NAME_TYPE_BITS, {
    tag: DNS,
    isValid: (name) => name.length <= 253 && dnsOf(name).split(".").every((label) => label !== ""),
    isWithin: isInDomain,
    mayOverlap: (name, base) =>
      isInDomain(name, base) || dnsOf(name) === dnsOf(base).replace(/^[^.]+/, "*"),
  }],
  [IP & NAME_TYPE_BITS, {
    tag: IP,
    isValid: ({ length }) => length === 4 || length === 16,
    isWithin: isInNetwork,
    mayOverlap: (name, base) =>
      isInNetwork(name, base) || (base.length !== 8 && base.length !== 32),
  }],
]);

/** The most comparisons of names with constraints, for one certificate and one CA. */
const COMPARISONS_MAX = 20_000;
