// A cluster of real nodes in virtual time, without random faults.

import { assertEquals } from "@std/assert";
import { OwnNode } from "../../../server/embed/in_process_transport.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import type { Plan } from "../../../sim/nodes/plan.ts";
import { planOf } from "../../../sim/nodes/run.ts";
import { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { Storm } from "../../../sim/nodes/storm.ts";
import { World } from "../../../sim/nodes/world/world.ts";
import { channelTo } from "../../support/harness/member_channel.ts";

const SETTLE_MS = 3_000;

type Script = (site: VirtualCluster, storm: Storm) => Promise<void>;
type Changes = Partial<Plan> & { readonly seed?: number };

/** Runs a script once two members have joined the first. No promise may break meanwhile. */
export function withThreeNodes(script: Script, changes: Changes = {}): Promise<void> {
  return withMachines(async (site, storm) => {
    await storm.setUp();
    await site.world.until(() => site.isSetUp);
    await site.world.sleep(SETTLE_MS);
    await script(site, storm);
  }, changes);
}

/** Runs a script that starts the founders itself. No promise may break meanwhile. */
export async function withMachines(
  script: Script,
  { seed = 1, ...changes }: Changes,
): Promise<void> {
  const world = new World(seed);
  const plan = { ...planOf(1), founders: 1, joiners: 2, heals: true };
  const site = new VirtualCluster(world, {
    ...plan,
    hasBackups: false,
    hasBucket: false,
    syncMs: 1,
    latencyMs: 5,
    faults: [],
    ...changes,
  });
  const storm = new Storm(site, []);
  await world.run(() => script(site, storm));
  assertEquals(world.violation, null);
}

/** The ways in which a program reaches the node in its own process: of `RaftKV.open` and of `startMember`. */
export const OWN_NODE_TRANSPORTS = ["in process", "member"] as const;

/** Returns the options with which a program reaches a member from the member's own process. */
export function embeddedOptionsOf(
  { run, url }: NonNullable<VirtualCluster["leader"]>,
  operator: Storm["operator"],
  way: typeof OWN_NODE_TRANSPORTS[number] = "in process",
): ReturnType<typeof connectOptionsOf> {
  const program = { ...operator.programFor([url]), process: run!.process, timeoutMs: 20_000 };
  const options = connectOptionsOf(program);
  const timers = options.timers!;
  const carry = <Message>(deliver: (messages: readonly Message[]) => void) => {
    const waiting: Message[] = [];
    return (message: Message) => {
      if (waiting.push(structuredClone(message)) === 1) {
        timers.after(1, () => deliver(waiting.splice(0)));
      }
    };
  };
  const transport = way === "member"
    ? channelTo(run!.node!, { toNode: carry, toApp: carry }).clientOptions()
    : new OwnNode(run!.node!).clientOptions();
  return { ...options, discover: false, ...transport };
}
