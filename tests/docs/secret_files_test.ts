// The commands of the documents that put a secret into a file.

import { assertEquals, assertGreater } from "@std/assert";
import { readTree } from "../../tools/tidy/tree.ts";
import { blocksOf } from "../support/harness/code_blocks.ts";

/** A command that prints a secret or a backup, and the redirection of its output. */
const FROM_SECRET =
  /(?:openssl rand|token create|auth enable|snapshot save -|cat pki\/secret).* > /;
/** A redirection to a file that is named like one with secrets. */
const TO_SECRET = / > \S*(?:secret|\.token|\.key|\.pem|\.env)\b/;

Deno.test("the documents create every file with a secret under a umask that keeps others out", () => {
  const lines = blocksOf(readTree(new URL("../../", import.meta.url)))
    .filter(({ language }) => language === "sh")
    .flatMap(({ text }) => text.split("\n"))
    .filter((line) => FROM_SECRET.test(line) || TO_SECRET.test(line));
  assertGreater(lines.length, 10);
  // A umask for the whole shell would also hide the bundle and the CA file from their readers.
  assertEquals(lines.filter((line) => !/['(]umask 077\b.* > /.test(line)), []);
});
