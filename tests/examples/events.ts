// What happens to a program that runs for long, in the order in which the test lets it happen.

import { setTimeout as lastFor } from "node:timers/promises";
import { until } from "../support/harness/until.ts";
import type { EventStage } from "./event_stage.ts";

/** One event. Nodes and programs run again when it is over. */
export interface StoreEvent {
  readonly name: string;
  /** Whether each registered key must stay untouched, must be written again, or may do both. */
  readonly registrations: "stay" | "return" | "either";
  happen(stage: EventStage): Promise<void>;
}

/** Longer than the leases of the programs, and than the default timeout of a request. */
const OUTAGE_MS = 12_000;
/** With the three seconds before a client reports a wait, also longer than that timeout. */
const LATE_MS = 8_000;
/** Long enough for each program that writes to have a request under way. */
const HANG_MS = 4_000;

/** The events before SIGTERM. */
export const EVENTS: readonly StoreEvent[] = [
  {
    name: "a late store",
    registrations: "return",
    async happen(stage) {
      await until(
        "the examples to say why they wait",
        () => stage.talkative.every(({ stderr }) => /refused/i.test(stderr)),
      );
      await lastFor(LATE_MS);
      await stage.startNodes();
    },
  },
  {
    name: "a rolling restart",
    registrations: "stay",
    async happen({ cluster }) {
      for (const node of cluster.nodes) {
        await node.stop();
        node.start();
        await cluster.settled();
      }
    },
  },
  {
    name: "a failover",
    registrations: "stay",
    async happen(stage) {
      const leader = await stage.cluster.leader();
      await leader.kill();
      await stage.moveMark();
      leader.start();
      await stage.cluster.settled();
    },
  },
  {
    name: "an outage of all nodes",
    registrations: "stay",
    async happen(stage) {
      await stage.killNodes();
      await lastFor(OUTAGE_MS);
      await stage.startNodes();
      // A key that its program has given up would go only now.
      await outliveLease(stage);
    },
  },
  {
    name: "a pause that outlasts the leases",
    registrations: "return",
    async happen(stage) {
      stage.signalPrograms("SIGSTOP");
      // The restore needs a backup whose leases have ended since.
      await stage.command("snapshot", "save", backupOf(stage));
      await stage.moveMark();
      await stage.operate(async (kv) => {
        for (const prefix of ["services/", "raftkv/elections/"]) {
          await until(`${prefix} to be empty`, async () => await kv.count({ prefix }) === 0);
        }
      });
      stage.signalPrograms("SIGCONT");
    },
  },
  {
    name: "a compaction of revisions that the watches have missed",
    registrations: "either",
    async happen(stage) {
      stage.signalPrograms("SIGSTOP");
      // An open connection would hold the events for its program.
      await stage.killNodes();
      await stage.startNodes();
      await stage.moveMark();
      await stage.operate(async (kv) => await kv.compact((await kv.put("other", 1)).revision));
      await stage.cluster.settled();
      stage.signalPrograms("SIGCONT");
    },
  },
  {
    name: "a restore of a store that hangs",
    registrations: "return",
    async happen(stage) {
      const { nodes } = stage.cluster;
      for (const node of nodes) node.pause();
      await lastFor(HANG_MS);
      await stage.killNodes();
      const members = nodes.map(({ id, url }) => `${id}=${url}`).join(",");
      for (const { id, dataDir } of nodes) {
        await Deno.remove(dataDir, { recursive: true });
        const place = ["--data", dataDir, "--id", id, "--cluster", members];
        await stage.command("snapshot", "restore", backupOf(stage), ...place);
      }
      await stage.startNodes();
    },
  },
  { name: "a new token", registrations: "stay", happen: (stage) => stage.replaceToken() },
  {
    name: "a deletion of the registered keys",
    registrations: "return",
    async happen(stage) {
      await stage.operate((kv) => kv.deleteRange({ prefix: "services/" }));
    },
  },
];

function backupOf({ directory }: EventStage): string {
  return `${directory.path}/backup`;
}

/** Waits until the store has ended a lease as long as those of the programs, which nobody renews. */
function outliveLease(stage: EventStage): Promise<void> {
  return stage.operate(async (kv) => {
    await kv.put("unrenewed", true, { ttl: 10 });
    await until("a lease to expire", async () => await kv.get("unrenewed") === null);
  });
}
