import { assertEquals } from "@std/assert";
import { run } from "../../../cli/run.ts";
import { FakeSurroundings } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

Deno.test("du and history print a page of lines with one write", () =>
  withNode(async ({ kv, env }) => {
    await Promise.all([1, 2, 3].flatMap((at) => [kv.put(`a/${at}`, at), kv.put("b", at)]));
    for (const line of ["du a/ --sort name --json", "history b"]) {
      const context = new FakeSurroundings(line.split(" "), { env });
      const code = await run(context);
      const { text, writes } = context.stdout;
      assertEquals([code, text.trimEnd().split("\n").length, writes], [0, 3, 1], line);
    }
  }));
