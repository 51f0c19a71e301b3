// The rules of the kill on Windows that any system can check. tests/windows/ kills real trees.

import { assertEquals } from "@std/assert";
import { killTree } from "../../cli/child/kill_tree.ts";

const start = (code: string) => new Deno.Command(Deno.execPath(), { args: ["eval", code] }).spawn();

Deno.test("the program is killed even if its tree cannot be", async () => {
  const child = start("setTimeout(() => {}, 60_000)");
  const ids: number[] = [];
  killTree(child, (pid) => {
    ids.push(pid);
    throw new Deno.errors.NotFound("taskkill");
  });
  assertEquals([(await child.status).success, ids], [false, [child.pid]]);
});

Deno.test("nothing is killed by the id of a program that has ended", async () => {
  const child = start("0");
  await child.status;
  const ids: number[] = [];
  killTree(child, (pid) => ids.push(pid));
  assertEquals(ids, []);
});
