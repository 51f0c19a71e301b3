import { assertEquals } from "@std/assert";
import { proxyHint } from "../../cli/connect/proxies.ts";

Deno.test("proxyHint names the proxy only if NO_PROXY does not cover the host", () => {
  const rows = [
    ["*", "n1.test", false],
    ["a, .test", "n1.test", false],
    ["10.0.0.0/8", "10.1.2.3", false],
    ["10.0.0.0/8", "11.1.2.3", true],
    ["10.0.0.0/8", "n1.test", true],
    ["1.test", "n1.test", true],
  ] as const;
  for (const [list, host, isNamed] of rows) {
    const env: Record<string, string> = { all_proxy: "user:secret@proxy:3128", no_proxy: list };
    const hint = `sent through the proxy proxy:3128 of all_proxy; NO_PROXY=${host} bypasses it`;
    assertEquals(proxyHint(`http://${host}:8001`, (name) => env[name]), isNamed ? hint : "", list);
  }
});
