// The start of a process without TLS.

import { assert, assertEquals } from "@std/assert";
import { slow } from "../../support/needs.ts";

interface Module {
  readonly specifier: string;
  readonly dependencies?: readonly { isDynamic?: boolean; code?: { specifier: string } }[];
}

slow.test("the server loads the libraries for rare signatures only on demand", async () => {
  const root = import.meta.resolve("@raftkv/server");
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["info", "--json", root] })
    .output();
  const modules: Module[] = JSON.parse(new TextDecoder().decode(stdout)).modules;
  const loaded = new Set([root]);
  for (const name of loaded) {
    const { dependencies = [] } = modules.find(({ specifier }) => specifier === name) ?? {};
    for (const { isDynamic, code } of dependencies) {
      if (code && !isDynamic) loaded.add(code.specifier);
    }
  }
  assert([...loaded].some((name) => name.endsWith("/tls/signature.ts")));
  assertEquals([...loaded].filter((name) => /@noble\/curves|micro-rsa/.test(name)), []);
});
