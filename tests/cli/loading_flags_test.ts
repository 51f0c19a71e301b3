import { assertEquals } from "@std/assert";
import { pickModuleLoadingFlags } from "../../cli/loading_flags.ts";

Deno.test("pickModuleLoadingFlags keeps Deno's module resolution flags and drops permission and debugger flags", () => {
  const cases = {
    "run -A --config a.json --inspect --v8-flags=--a": ["--config=a.json"],
    "-A --min-dep-age 0 --no-config": ["--min-dep-age=0", "--no-config"],
    "run --lock --frozen=false --allow-read": ["--lock", "--frozen=false"],
    "run --vendor run -c a.json --lock": ["--vendor", "-c=a.json", "--lock"],
    "run --preload a.ts --reload": [],
  };
  for (const [line, flags] of Object.entries(cases)) {
    assertEquals(pickModuleLoadingFlags(line.split(" ")), flags);
  }
});
