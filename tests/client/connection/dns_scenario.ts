// A scenario in which dns_program.ts runs in Deno and in Node, beside a name server that counts its lookups.

import { assertLessOrEqual, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { serveNames } from "../../deploy/name_server.ts";
import { openNetwork } from "../../deploy/namespaces.ts";
import { Program } from "../../support/harness/program.ts";
import { until } from "../../support/harness/until.ts";

const RUNTIMES = [
  // The first request, a probe, and the lookup that stands for theirs.
  { name: "deno", command: Deno.execPath(), args: ["run", "-A", "--no-config"], lookupsMax: 3 },
  { name: "node", command: "node", args: [], lookupsMax: 1 },
].map((runtime) => ({ ...runtime, lookups: new Set<number>() }));

const script: string = JSON.parse(Deno.args[0] ?? "");
await openNetwork("10.0.0.100");
await serveNames((query, port) => {
  const silent = RUNTIMES.find(({ name }) => query.includes(`silent-${name}`));
  silent?.lookups.add(port);
  if (silent !== undefined) return Infinity;
  return query.includes("slow-") ? 5_000 : 0;
});
await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:8001", allowUnauthenticated: ["*"] });
await Promise.all(RUNTIMES.map(async ({ name, command, args, lookups, lookupsMax }) => {
  const program = new Program(command, [...args, script]);
  await until(`the program in ${name}`, () => program.stdout !== "" || program.hasEnded);
  const reason = `DNS has not answered the lookup of silent-${name}.test`;
  assertStringIncludes(program.stdout, reason, program.stdout + program.stderr);
  assertLessOrEqual(lookups.size, lookupsMax, name);
}));
// All its child processes end with it.
Deno.exit(0);
