// Base64 in all runtimes. Node 20 lacks the methods of `Uint8Array`.

/** Encodes bytes. */
export function base64Of(bytes: Uint8Array): string {
  if (bytes.toBase64 !== undefined) return bytes.toBase64();
  let binary = "";
  // A call takes only so many arguments.
  for (let at = 0; at < bytes.length; at += 8_192) {
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8_192));
  }
  return btoa(binary);
}

/** Decodes bytes. */
export function bytesOfBase64(text: string): Uint8Array {
  if (Uint8Array.fromBase64 !== undefined) return Uint8Array.fromBase64(text);
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
