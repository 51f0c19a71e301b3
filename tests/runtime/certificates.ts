// Certificates that `raftkv certs` does not issue.

import { sign } from "node:crypto";
import { encodeOid, encodeSequence, encodeTagged } from "../../transport/issue/der.ts";
import type { CertAndKey } from "../../transport/issue/x509.ts";
import { decodePemCertificates } from "../../transport/tls/certificate.ts";
import { sequenceFieldReader } from "../../transport/tls/der.ts";

/** The places of the signed fields in a certificate of version 3. */
const FIELD = { algorithm: 2, issuer: 3, subject: 5, extensions: 7 };

/** Returns a certificate whose common name is a string of DER. */
export function withCommonName(cert: string, name: Uint8Array, issuer: CertAndKey): string {
  const subject = encodeSequence(encodeTagged(0x31, encodeSequence(encodeOid("2.5.4.3"), name)));
  return certify(signedFieldsOf(cert).with(FIELD.subject, subject), issuer);
}

/** Returns the certificate that one CA issues for the name and key of another. */
export function crossCertificate({ cert }: CertAndKey, issuer: CertAndKey): string {
  const isAuthority = encodeSequence(
    encodeOid("2.5.29.19"),
    encodeTagged(0x04, encodeSequence(encodeTagged(0x01, [0xff]))),
  );
  const fields = signedFieldsOf(cert)
    .with(FIELD.issuer, signedFieldsOf(issuer.cert)[FIELD.subject]!)
    .with(FIELD.extensions, encodeTagged(0xa3, encodeSequence(isAuthority)));
  return certify(fields, issuer);
}

function signedFieldsOf(cert: string): Uint8Array[] {
  const signed = sequenceFieldReader(decodePemCertificates(cert)[0]!).next().encoded;
  return sequenceFieldReader(signed).rest().map(({ encoded }) => encoded);
}

function certify(fields: readonly Uint8Array[], issuer: CertAndKey): string {
  const content = encodeSequence(...fields);
  const algorithm = signedFieldsOf(issuer.cert)[FIELD.algorithm]!;
  const der = encodeSequence(
    content,
    algorithm,
    encodeTagged(0x03, [0], sign("sha256", content, issuer.key)),
  );
  return `-----BEGIN CERTIFICATE-----\n${der.toBase64()}\n-----END CERTIFICATE-----\n`;
}
