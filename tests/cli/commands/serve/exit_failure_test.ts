// The message with which `serve` ends names the setting at fault.

import { assertEquals } from "@std/assert";
import { ConfigError } from "@raftkv/server";
import { exitFailureOf } from "../../../../cli/commands/serve/exit_failure.ts";

Deno.test("an error says once that its setting is not set", () => {
  const messageOf = (reason: string) =>
    exitFailureOf(new ConfigError("--tls-mode", reason), { flags: {}, env: {}, file: null })
      .message;
  assertEquals(messageOf("Not set: Choose one"), "--tls-mode: Not set: Choose one");
  assertEquals(messageOf("Choose one"), "--tls-mode: Choose one; --tls-mode is not set");
});
