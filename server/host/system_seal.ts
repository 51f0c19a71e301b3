// Encrypts the objects of a bucket, with Web Crypto, which works off the node's thread. The format is in
// ../backups/FORMAT.md.

import { concatBytes } from "@raftkv/core/bytes";

const encoder = new TextEncoder();
const MAGIC = encoder.encode("RaftKVe1");
const SALT_BYTES = 32;
/** Each object has a key of its own, so a constant nonce is safe. */
const CIPHER = { name: "AES-GCM", iv: new Uint8Array(12) };

/** The name of an object, and the backup key. */
interface NameAndKey {
  readonly name: string;
  readonly key: string;
}

/** Returns the bytes to store for an object. */
export async function seal(bytes: Uint8Array, object: NameAndKey): Promise<Uint8Array> {
  const head = concatBytes([MAGIC, crypto.getRandomValues(new Uint8Array(SALT_BYTES))]);
  const key = await deriveObjectKey(head, object);
  const sealed = await crypto.subtle.encrypt(CIPHER, key, bytes as BufferSource);
  const stored = concatBytes([head, new Uint8Array(sealed)]);
  sealed.transfer(0);
  return stored;
}

/** Returns the content of a stored object; null unless it was sealed with this name and key. */
export async function unseal(stored: Uint8Array, object: NameAndKey): Promise<Uint8Array | null> {
  const headBytes = MAGIC.length + SALT_BYTES;
  const key = await deriveObjectKey(stored.subarray(0, headBytes), object);
  return await crypto.subtle.decrypt(CIPHER, key, stored.subarray(headBytes) as BufferSource)
    .then((bytes) => new Uint8Array(bytes), () => null);
}

async function deriveObjectKey(head: Uint8Array, { name, key }: NameAndKey): Promise<CryptoKey> {
  return await crypto.subtle.deriveKey(
    { name: "HKDF", hash: "SHA-256", salt: head as BufferSource, info: encoder.encode(name) },
    await crypto.subtle.importKey("raw", encoder.encode(key), "HKDF", false, ["deriveKey"]),
    { name: CIPHER.name, length: 256 },
    false,
    ["encrypt", "decrypt"],
  );
}
