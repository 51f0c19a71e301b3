// One run: a cluster, a fleet, and the events in their order.

import { unreachable } from "@raftkv/core";
import { timeOf } from "../compare/load.ts";
import { memoryOf } from "../compare/system.ts";
import { LEASE_SECONDS, SERVICE_PREFIX } from "./client_protocol.ts";
import { Fleet } from "./fleet.ts";
import { interruption, pause } from "./interruption.ts";
import type { Options, Trial } from "./options.ts";
import type { EventName, Figures, Outcome } from "./outcome.ts";
import { bystanderRemarksOf, offerRemarksOf, Overloader } from "./overload.ts";
import { killLeader, restartInTurn, type Stage, type StageSettings, startStage } from "./stage.ts";
import { limitRemarksOf, UsageMeter, usageOf } from "./usage_meter.ts";

const SETTLE_SECONDS = 2;
/** After this time, a node of RaftKV has returned the memory that only its start needed. */
const SHRINK_SECONDS = 30;
const REST_SECONDS = 15;
/** A lease that is not renewed after an event ends in its time. Go's client looks once a second. */
const LATE_LOSS_SECONDS = LEASE_SECONDS + 1;

/** All that a run needs. */
export interface RunSettings
  extends StageSettings, Pick<Trial, "size">, Pick<Options, "events" | "overloadSeconds"> {
  /** The command line of the clients' program. */
  readonly command: readonly string[];
}

/** The things that the events act on. */
interface Scene {
  readonly settings: RunSettings;
  readonly stage: Stage;
  readonly fleet: Fleet;
  readonly overloader: Overloader;
  /** The memory of a node before the clients came. */
  readonly emptyMiB: number;
}

/** Yields the outcome of each event. It ends early if the fleet does not recover from one. */
export async function* runEvents(settings: RunSettings): AsyncGenerator<Outcome> {
  await using stage = await startStage(settings);
  const mustShrink = settings.system === "RaftKV" && settings.events.includes("rest");
  await pause(mustShrink ? SHRINK_SECONDS : SETTLE_SECONDS);
  const emptyMiB = await memoryOf(stage.system);
  // Each count begins where the last ended, so that nothing between two events is missed.
  let before = { term: await stage.reader.term(), lost: 0 };

  await using fleet = new Fleet(settings.command, { ...stage.fleetAccess, size: settings.size });
  const overloader = new Overloader(stage);
  using meter = new UsageMeter({
    nodes: () => stage.system.nodes.flatMap(({ pid }) => pid ?? []),
    generators: () => [Deno.pid, fleet.pid, ...overloader.pids],
  });
  const scene = { settings, stage, fleet, overloader, emptyMiB };
  await fleet.untilStarting();

  for (const event of settings.events) {
    meter.take();
    const own = await act(event, scene);
    const samples = meter.take();
    const hasGivenUp = event === "start" && fleet.unregistered > 0;
    const remarks = hasGivenUp ? [] : await recover(event, scene);
    const after = { term: await stage.reader.term().catch(unknown), lost: fleet.ledger.lost };
    const { unregistered } = fleet;
    const figures = {
      ...own,
      ...usageOf(samples),
      leasesLost: after.lost - before.lost,
      elections: after.term - before.term,
      unregistered,
    };
    remarks.push(
      ...limitRemarksOf([...samples, ...meter.take()]),
      ...offerRemarksOf(figures),
      ...bystanderRemarksOf(figures),
    );
    if (unregistered > 0) remarks.push("The fleet has not recovered, so the run ends here.");
    yield { event, figures, remarks };
    if (unregistered > 0) return;
    before = after;
  }
}

/** Brings an event about, and returns the figures that only it has. */
async function act(event: EventName, scene: Scene): Promise<Figures> {
  const { settings, stage, fleet, overloader } = scene;
  switch (event) {
    case "start": {
      const seconds = await timeOf(() => fleet.waitForAll());
      return { registeredSeconds: fleet.unregistered === 0 ? seconds : NaN };
    }
    case "rest":
      return await rest(scene);
    case "kill":
      return { healthySeconds: await timeOf(() => killLeader(stage)) };
    case "roll":
      return { healthySeconds: await timeOf(() => restartInTurn(stage)) };
    case "capacity":
      return await overloader.measureCapacity();
    case "overload":
      return await overloader.overload(settings.overloadSeconds);
    default:
      return unreachable(event);
  }
}

/** The cluster has settled during the wait for late losses of the start. */
async function rest({ settings, stage, emptyMiB }: Scene): Promise<Figures> {
  await pause(REST_SECONDS);
  const memoryMiB = await memoryOf(stage.system);
  return { emptyMiB, memoryMiB, clientKiB: 1_024 * (memoryMiB - emptyMiB) / settings.size };
}

/** Waits until the losses of an event are known, and the fleet is whole again. Returns remarks. */
async function recover(event: EventName, { settings, stage, fleet }: Scene): Promise<string[]> {
  // A late loss from measuring the capacity shows in the overload.
  const leadsToOverload = event === "capacity" && settings.events.includes("overload");
  if (event !== "rest" && !leadsToOverload) await pause(LATE_LOSS_SECONDS);
  const hasRecovered = await fleet.waitForAll();
  try {
    await fleet.ledger.audit(() => stage.reader.keys(SERVICE_PREFIX));
  } catch (error) {
    // Only a run that has missed its aim anyway may do without the store's view.
    if (hasRecovered || interruption.aborted) throw error;
    return ["The store did not list its keys, so only the losses that clients saw are counted."];
  }
  if (hasRecovered) await fleet.waitForAll();
  return [];
}

function unknown(): number {
  interruption.throwIfAborted();
  return NaN;
}
