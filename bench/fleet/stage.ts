// The cluster of one run: three nodes as deployed, which can be slowed and restarted.

import type { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";
import { until } from "../../tests/support/harness/until.ts";
import { startEtcd } from "../compare/etcd_system.ts";
import { HttpClient } from "../compare/http_client.ts";
import { createToken, startRaftKv } from "../compare/raftkv_system.ts";
import { DEPLOYED } from "../compare/setup.ts";
import type { System, SystemNode } from "../compare/system.ts";
import { CONFIG_PREFIX } from "./client_protocol.ts";
import { interruptible, pause } from "./interruption.ts";
import type { Options, Trial } from "./options.ts";
import { type Access, StoreReader } from "./store_reader.ts";
import { Throttle } from "./throttle.ts";

const CONFIG_KEYS = 20;
const CONFIG_VALUE = "c".repeat(500);
/** The `RestartSec` of deploy/raftkv.service. */
const RESTART_SECONDS = 1;

/** All that a cluster needs to start. */
export interface StageSettings extends Pick<Trial, "system">, Pick<Options, "slowPercent"> {
  /** The certificates, the secret and the root token. */
  readonly site: InProcessCluster;
  /** The path of RaftKV's program. */
  readonly bundle: string;
}

/** A running cluster that holds the keys for the watches. */
export interface Stage extends AsyncDisposable {
  readonly system: System;
  /** The access of the fleet and the bystander. */
  readonly fleetAccess: Access;
  /** The access of the program that overloads the cluster. */
  readonly floodAccess: Access;
  readonly reader: StoreReader;
  readonly throttle: Throttle | null;
}

/** Starts a cluster. */
export async function startStage(settings: StageSettings): Promise<Stage> {
  const { site, bundle, slowPercent } = settings;
  await using starting = new AsyncDisposableStack();
  const deployment = { ...DEPLOYED, site };
  const system: System = starting.use(
    settings.system === "etcd"
      ? await startEtcd(deployment)
      : await startRaftKv(deployment, { baseline: bundle, flags: ["--heal=on"] }),
  );
  const leader = await interruptible(system.leader());
  await leader.putAll(
    Array.from({ length: CONFIG_KEYS }, (_, at) => [CONFIG_PREFIX + at, CONFIG_VALUE]),
  );

  const ca = site.read("ca.crt");
  const endpoints = system.nodes.map(({ url }) => url);
  const hasTokens = system.token !== undefined;
  using admin = new HttpClient(ca);
  admin.token = hasTokens ? site.root : undefined;
  const floodToken = hasTokens
    ? await createToken(admin, leader.url, { name: "flood" })
    : undefined;
  const reader = starting.use(new StoreReader({ endpoints, ca, token: admin.token }));

  const throttle = starting.use(slowPercent === undefined ? null : new Throttle(slowPercent));
  for (const { pid } of system.nodes) throttle?.hold(pid!);
  const owned = starting.move();
  return {
    system,
    fleetAccess: { endpoints, ca, token: system.token },
    floodAccess: { endpoints, ca, token: floodToken },
    reader,
    throttle,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

/** Kills the leader, starts it again, and waits until it serves. */
export async function killLeader(stage: Stage): Promise<void> {
  const leader = await interruptible(stage.system.leader());
  await leader.kill();
  await pause(RESTART_SECONDS);
  await startAgain(stage, leader);
}

/** Stops and starts each node, and waits until it serves before the next. */
export async function restartInTurn(stage: Stage): Promise<void> {
  for (const node of stage.system.nodes) {
    await interruptible(node.stop());
    await startAgain(stage, node);
  }
}

async function startAgain({ throttle }: Stage, node: SystemNode): Promise<void> {
  await node.start();
  // Slowed from its first instruction, a node would be away for longer than on any real host.
  await interruptible(until(`${node.id} to listen`, () => isListening(node)));
  throttle?.hold(node.pid!);
  await interruptible(until(`${node.id} to serve`, () => node.isHealthy()));
}

async function isListening({ url }: SystemNode): Promise<boolean> {
  const { hostname, port } = new URL(url);
  using _connection = await Deno.connect({ hostname, port: Number(port) });
  return true;
}
