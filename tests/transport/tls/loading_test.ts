// The start of a process without TLS.

import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../../tools/run.ts";
import { slow } from "../../support/needs.ts";

interface Module {
  readonly specifier: string;
  readonly dependencies?: readonly { isDynamic?: boolean; code?: { specifier: string } }[];
}

Deno.test(
  "[system] the server does not statically import the libraries for rare signature algorithms",
  slow,
  async () => {
    const root = import.meta.resolve("@raftkv/server");
    const json = await runOrThrow(Deno.execPath(), ["info", "--json", root]);
    const modules: Module[] = JSON.parse(json).modules;
    const loaded = new Set([root]);
    for (const name of loaded) {
      const { dependencies = [] } = modules.find(({ specifier }) => specifier === name) ?? {};
      for (const { isDynamic, code } of dependencies) {
        if (code && !isDynamic) loaded.add(code.specifier);
      }
    }
    assert([...loaded].some((name) => name.endsWith("/tls/signature.ts")));
    assertEquals([...loaded].filter((name) => /@noble\/curves|micro-rsa/.test(name)), []);
  },
);
