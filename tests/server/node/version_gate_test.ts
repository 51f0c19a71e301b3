// When a cluster enters a version, and the moment from which a node refuses older releases.

import { assertEquals } from "@std/assert";
import { LATEST_VERSION } from "@raftkv/core";
import { encodeCommand, KvStateMachine } from "@raftkv/core/kv";
import { type Entry, type NodeId, POSITION_ZERO } from "@raftkv/core/raft";
import { loadNodeConfig, systemHost } from "@raftkv/server";
import { ProgramMachine } from "../../../server/machine/program_machine.ts";
import { replicatedProgram } from "../../../server/node/program_api.ts";
import { startNodeWithMachine } from "../../../server/node/start_node.ts";
import { replicatedStore } from "../../../server/node/store_api.ts";
import {
  ClusterVersionGate,
  type ClusterVersionGateOptions,
} from "../../../server/node/version_gate.ts";
import { batchOf, entryOf } from "../../support/storage/fixtures.ts";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { accountOf, versionEntryOf } from "../machine/releases.ts";

type Ready = Parameters<ClusterVersionGate["onReady"]>[0];

/** A version that only a later release has. */
const LATER = LATEST_VERSION.state + 1;

const ENTRY = { ...entryOf(1, 1), payload: encodeCommand({ kind: "set_version", version: LATER }) };
const NOTHING: Ready = { persist: null, sendNow: [] };
const RAISED = [`store ${LATER}`, "links"];

const writing = (entry: Entry): Ready => ({ ...NOTHING, persist: batchOf([entry]) });
const newStore = () => replicatedStore(new KvStateMachine());
const newProgram = () => replicatedProgram(ProgramMachine.from(accountOf([1]).create()));

/** Creates a gate, and returns it with the list of its effects. */
function gateOf(replicated: ClusterVersionGateOptions["replicated"], stateVersion = 1) {
  const effects: string[] = [];
  const raiseStateVersion = (version: number) => effects.push(`store ${version}`);
  const store = { stateVersion, raiseStateVersion };
  const gate = new ClusterVersionGate({ store, replicated }, () => effects.push("links"));
  return { gate, effects };
}

/** Returns the effects of one cycle. */
function effectsOf(
  ready: Ready,
  replicated: ClusterVersionGateOptions["replicated"] = newStore(),
): string[] {
  const { gate, effects } = gateOf(replicated);
  effects.length = 0;
  gate.onReady(ready);
  return effects;
}

Deno.test("ClusterVersionGate marks new segments as version 11 from the start, and links from protocol 12 on", () => {
  for (const replicated of [newStore(), newProgram()]) {
    for (const stored of [1, 4, 10, 11]) {
      const { gate, effects } = gateOf(replicated, stored);
      assertEquals([effects, gate.peerVersionMin], [["store 11"], 12]);
    }
  }
});

Deno.test("ClusterVersionGate keeps a later version of the stored log before the log is applied", () => {
  assertEquals(gateOf(newStore(), LATER).effects, [`store ${LATER}`]);
});

Deno.test("ClusterVersionGate raises the minimum versions when a set_version entry is about to be written or sent, or is applied", () => {
  assertEquals(effectsOf(writing(ENTRY)), RAISED);
  assertEquals(effectsOf(writing(versionEntryOf(LATER)), newProgram()), RAISED);
  const message = {
    type: "append_request" as const,
    term: ENTRY.term,
    previous: POSITION_ZERO,
    entries: [ENTRY],
    leaderCommit: POSITION_ZERO.index,
  };
  assertEquals(effectsOf({ ...NOTHING, sendNow: [{ to: "n2" as NodeId, message }] }), RAISED);
  const program = newProgram();
  const { gate, effects } = gateOf(program);
  program.machine.apply(versionEntryOf(LATER));
  gate.onReady(NOTHING);
  assertEquals(effects, ["store 11", ...RAISED]);
});

Deno.test("ClusterVersionGate ignores other commands, and the set_version of the other kind of machine", () => {
  const payload = encodeCommand({ kind: "maintain", compactRevision: LATER });
  assertEquals(effectsOf(writing({ ...ENTRY, payload })), []);
  assertEquals(effectsOf(writing(ENTRY), newProgram()), []);
  assertEquals(effectsOf(writing(versionEntryOf(LATER))), []);
});

Deno.test(
  "a version after 11 waits until all members have reported it, and --cluster-version-max holds it back",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    await using nodes = new AsyncDisposableStack();
    /** The version to which a leader may raise the state, by the reports that it has of the members. */
    const allowed = new Map<string, number | undefined>();
    const start = async (id: string, clusterVersionMax: number) => {
      const flags = { id, cluster: site.list(), listen: site.address(id), data: site.path(id) };
      const config = { ...loadNodeConfig({ flags, env: {}, file: null }), clusterVersionMax };
      const machine = new KvStateMachine();
      const maintenance = machine.maintenance.bind(machine);
      const node = await startNodeWithMachine(replicatedStore(machine), config, {
        host: systemHost,
        beforeRun({ replica }) {
          machine.maintenance = (time) => {
            const reported = IDS.map((id) => replica.reports.get(id as NodeId)?.stateVersion);
            allowed.set(reported.join(), time.stateVersion);
            // This release could not apply the later version.
            return maintenance({ ...time, stateVersion: 11 });
          };
        },
      });
      return nodes.adopt(node, () => node.close());
    };
    const allowedWith = (third: number | undefined) =>
      until(`the report ${third}`, () => allowed.get([LATER, LATER, third].join()));
    const [holding] = await Promise.all([start("n3", 11), start("n1", LATER), start("n2", LATER)]);
    assertEquals(await allowedWith(11), 11);
    allowed.clear();
    await holding.close();
    assertEquals(await allowedWith(undefined), 11);
    await start("n3", LATER);
    assertEquals(await allowedWith(LATER), LATER);
  },
);
