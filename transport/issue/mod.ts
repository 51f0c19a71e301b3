/**
 * Issues certificates, with a CA that is random or derived from the cluster secret.
 *
 * @module
 */

export { deriveAuthority, type DerivedAuthority } from "./derived_ca.ts";
export { authorityName, type CertAndKey, createAuthority, issue, type Subject } from "./x509.ts";
