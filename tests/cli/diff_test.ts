import { assertEquals } from "@std/assert";
import { withNode } from "./in_process_node.ts";

Deno.test("diff prints the same lines for few and for many changes, in both directions", () =>
  withNode(async ({ kv, command }) => {
    await kv.put("a/changed", 1);
    await kv.put("a/new/kept", 1);
    const { revision: from } = await kv.put("a/gone", 1);
    await Promise.all([kv.put("a/changed", 2), kv.put("a/new", 2), kv.delete("a/gone")]);
    await Promise.all(Array.from({ length: 500 }, (_, at) => kv.put(`b/${at}`, at)));
    const { revision: to } = await kv.put("c", 1);
    const diff = async (args: string) =>
      (await command(`diff ${args}`)).stdout.trimEnd().split("\n");
    assertEquals(await diff(`${from} ${to} a/`), [
      "- a/changed = 1",
      "+ a/changed = 2",
      "- a/gone = 1",
      "+ a/new = 2",
    ]);
    for (const args of [`--json ${from} ${to}`, `--json ${to} ${from}`]) {
      const all = await diff(args);
      assertEquals([all.length, all.slice(0, 3)], [504, await diff(`${args} a/`)]);
    }
  }));
