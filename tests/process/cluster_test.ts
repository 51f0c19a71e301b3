// `deno task cluster`: start, stop and mistakes of a new user.

import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { ClusterTask, shown } from "./cluster_task.ts";
import type { Program } from "../support/harness/program.ts";
import { signalTo } from "./signal.ts";
import { heavy } from "../support/heavy.ts";

async function put(port: number, value: string): Promise<void> {
  const response = await fetch(`http://127.0.0.1:${port}/kv/name`, {
    method: "PUT",
    body: JSON.stringify({ value }),
  });
  await response.body?.cancel();
  assertEquals(response.status, 200);
}

async function get(port: number): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${port}/kv/name`);
  return (await response.json()).value;
}

/** Checks that the cluster refused to start: with one line, and without leftovers. */
async function assertRefused(program: Program, message: RegExp): Promise<void> {
  const end = await program.ended;
  assertEquals(end, { code: 1, signal: null }, program.stdout);
  assertMatch(program.stderr, message);
  assertEquals(program.stderr.trimEnd().split("\n").length, 1, program.stderr);
}

Deno.test(
  "raftkv cluster prints the leader, URLs and a sample command, stops on Ctrl-C, and keeps its data on restart",
  heavy,
  async () => {
    await using place = new ClusterTask();
    const [first = 0, second = 0, third = 0] = place.ports();
    const program = await place.up();
    const [, leader] = await shown(program, /The cluster is up: (n[123]) leads in term \d+\n/);
    for (const [index, port] of place.ports().entries()) {
      const id = `n${index + 1}`;
      const mark = id === leader ? "  leader" : "";
      assert(program.stdout.includes(`\n  ${id}  http://127.0.0.1:${port}${mark}\n`));
    }
    assertMatch(
      program.stdout,
      new RegExp(`\n  curl -X PUT http://localhost:${first}/kv/name -d `),
    );
    for (const line of program.stdout.split("\n")) assert(line.length <= 80, line);
    await put(first, "RaftKV");
    assertEquals(await get(second), "RaftKV");

    await signalTo(-program.pid, "SIGINT");
    assertEquals([await program.ended, program.stderr], [{ code: 0, signal: null }, ""]);
    await place.empty();
    for (const id of ["n1", "n2", "n3"]) {
      assertMatch(program.stdout, new RegExp(`\n${id} \\| stopped\n`));
    }

    const again = await place.up();
    assertEquals(await get(third), "RaftKV");
    again.signal("SIGTERM");
    assertEquals([await again.ended, again.stderr], [{ code: 0, signal: null }, ""]);
  },
);

Deno.test("raftkv cluster restarts a killed node and logs the restart", heavy, async () => {
  await using place = new ClusterTask();
  const [port = 0] = place.ports();
  const program = await place.up();
  await put(port, "before");
  const [, id, pid] = await shown(program, /(n1) \| started on \S+ as process (\d+),/);
  await signalTo(Number(pid), "SIGKILL");
  await shown(program, /n1 \| died: its process got SIGKILL; restarting in 0\.5 s\n/);
  const [, pidAgain] = await shown(
    program,
    /n1 \| restarting\nn1 \| started on \S+ as process (\d+)/,
  );
  assertNotEquals(pidAgain, pid, id);
  assertEquals(await get(port), "before");
});

Deno.test("node processes exit when the raftkv cluster process is killed", heavy, async () => {
  await using place = new ClusterTask();
  const program = await place.up({ isTask: false });
  await program.kill();
  await place.empty();
});

Deno.test("raftkv cluster exits with a one-line error if a port is in use", heavy, async () => {
  await using place = new ClusterTask();
  const [, port = 0] = place.ports();
  using _taken = Deno.listen({ hostname: "127.0.0.1", port });
  await assertRefused(place.start(), new RegExp(`Cannot start n2: .*${port}`));
});

Deno.test(
  "raftkv cluster exits with a one-line error if it cannot create the data directory",
  heavy,
  async () => {
    await using place = new ClusterTask();
    const file = `${place.directory}/file`;
    await Deno.writeTextFile(file, "");
    await assertRefused(
      place.start({ data: `${file}/data` }),
      /Cannot write the cluster secret to .*file\/data/,
    );
  },
);

Deno.test(
  "a second raftkv cluster on the same directory exits with a one-line error, and the first keeps serving",
  heavy,
  async () => {
    await using place = new ClusterTask();
    const [port = 0] = place.ports();
    await place.up();
    await assertRefused(place.start({ set: 1 }), /Cannot start n[123]: .*/);
    await put(port, "still served");
  },
);
