// The encodings of the files with secrets, tokens and certificates.

import { assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { rootCertificates } from "node:tls";
import { readChain, readSecrets, readToken } from "@raftkv/server/credentials";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

function fileOf(files: TemporaryDirectory, text: string, encoding: BufferEncoding) {
  const path = `${files.path}/credential`;
  Deno.writeFileSync(path, Buffer.from(text, encoding));
  return { path, source: "--file" };
}

Deno.test("a secret or token is read by its byte-order mark, and refused if it has invalid bytes", () => {
  using files = new TemporaryDirectory();
  const secret = "gemeinsames Geheimnis für alle";
  for (const encoding of ["utf8", "utf16le"] as const) {
    assertEquals(readSecrets(fileOf(files, `\ufeff${secret}\r\n`, encoding)), [secret]);
    assertEquals(readToken(fileOf(files, `\ufeff${"t".repeat(16)}\r\n`, encoding)), "t".repeat(16));
  }
  for (const encoding of ["latin1", "utf16le"] as const) {
    const file = fileOf(files, secret, encoding);
    assertThrows(() => readSecrets(file), Error, "neither UTF-8");
    assertThrows(() => readToken(file), Error, "neither UTF-8");
  }
});

Deno.test("any bytes outside the blocks of PEM are ignored", () => {
  using files = new TemporaryDirectory();
  const pem = rootCertificates[0]!;
  const clean = readChain(fileOf(files, pem, "utf8"));
  assertEquals(readChain(fileOf(files, `friendlyName: Müller\0\n${pem}`, "latin1")), clean);
  assertEquals(readChain(fileOf(files, `\ufeff${pem}`, "utf16le")), clean);
});
