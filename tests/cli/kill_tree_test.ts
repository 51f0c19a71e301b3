// The rules of the kill on Windows that any system can check. tests/windows/ kills real trees.

import { assertEquals } from "@std/assert";
import { killTree } from "../../cli/child/kill_tree.ts";

const start = (code: string) => new Deno.Command(Deno.execPath(), { args: ["eval", code] }).spawn();

Deno.test("killTree kills the child process even if taskkill fails", async () => {
  const child = start("setTimeout(() => {}, 60_000)");
  const ids: number[] = [];
  killTree(child, (pid) => {
    ids.push(pid);
    throw new Deno.errors.NotFound("taskkill");
  });
  assertEquals([(await child.status).success, ids], [false, [child.pid]]);
});

Deno.test("killTree does not kill by the pid of a child that has already exited", async () => {
  const child = start("0");
  await child.status;
  const ids: number[] = [];
  killTree(child, (pid) => ids.push(pid));
  assertEquals(ids, []);
});
