// The credentials of client certificates. A certificate is bound to roles by a token that has no secret: in
// place of a hash it has the credential of a common name. No hash has that form, so only a node that has
// verified the certificate can present it.

import { CALLER_FIELD_BYTES_MAX } from "./caller.ts";

/**
 * Returns the credential for a client certificate's common name: `cn:` and the URI-encoded name.
 * Null if the name is empty, too long or not well-formed Unicode.
 */
export function certificateCredential(commonName: string): string | null {
  if (commonName === "" || !commonName.isWellFormed()) return null;
  const credential = COMMON_NAME_PREFIX + encodeURI(commonName);
  return credential.length > CALLER_FIELD_BYTES_MAX ? null : credential;
}

/** Returns the common name in a credential; null if it is not that of a certificate. */
export function commonNameOf(credential: string): string | null {
  return credential.startsWith(COMMON_NAME_PREFIX)
    ? decodeURI(credential.slice(COMMON_NAME_PREFIX.length))
    : null;
}

const COMMON_NAME_PREFIX = "cn:";
