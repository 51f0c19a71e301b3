// Real nodes whose thread gets a turn only now and then, as on a throttled or crowded host.

import { assertEquals, assertGreater } from "@std/assert";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { heavy } from "../../support/heavy.ts";
import { metricOf, problemsOf } from "./symptoms.ts";
import { withThreeNodes } from "./three_nodes.ts";

/** Returns the problems that `health` names after 20 s of writes, without their figures. */
async function problemsAfterWrites(
  operator: Operator,
  { machine, pauseMs }: { readonly machine: Machine; readonly pauseMs: number },
): Promise<readonly string[]> {
  const { world } = operator.site;
  const { process } = machine.run!;
  const endMs = world.nowMs + 20_000;
  world.spawn(async () => {
    while (pauseMs > 0 && world.nowMs < endMs) {
      process.pause(true);
      await world.sleep(pauseMs);
      process.pause(false);
      await world.sleep(1);
    }
  });
  while (world.nowMs < endMs) await operator.curl(machine, 20_000).put("key", 1);
  await world.sleep(pauseMs);
  return (await problemsOf(operator)).map((problem) => problem.replace(/\d+ ms/, "N ms"));
}

const DISK = "warning: The disk of n1 takes N ms for a sync.";
const PROCESSOR = "warning: The processor of n1 is busy: its event loop runs N ms late.";

const CASES = [
  { name: "the processor alone for a quick disk", pauseMs: 400, syncMs: 2, problems: [PROCESSOR] },
  { name: "the processor alone for short pauses", pauseMs: 125, syncMs: 2, problems: [PROCESSOR] },
  { name: "a slow disk on a busy host", pauseMs: 200, syncMs: 700, problems: [DISK, PROCESSOR] },
  { name: "a slow disk alone on a quiet host", pauseMs: 0, syncMs: 150, problems: [DISK] },
];

for (const { name, pauseMs, syncMs, problems } of CASES) {
  Deno.test(`health names ${name}`, heavy, () =>
    withThreeNodes(async (site, { operator }) => {
      const machine = site.leader!;
      machine.drive.syncMs = syncMs;
      assertEquals(await problemsAfterWrites(operator, { machine, pauseMs }), problems);
      const delays = "raftkv_process_event_loop_delay_seconds_sum";
      if (pauseMs > 0) assertGreater(await metricOf(operator, machine, delays), 5);
    }, { joiners: 0, workMs: 0.002, segmentBytes: 2 ** 24, snapshotLogBytes: 2 ** 24 }));
}
