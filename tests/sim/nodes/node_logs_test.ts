// What real nodes log in virtual time: no warning while all is well, and one soon after it is not.

import { assert, assertEquals, assertGreater, assertMatch } from "@std/assert";
import type { NodeEvent } from "@raftkv/server";
import { EventLog, formatLineAsText } from "@raftkv/server/log";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { withMachines } from "./three_nodes.ts";

const FOUNDERS = { founders: 3, joiners: 0, heals: false };
const SEEDS = [1, 2, 3, 4];

/** Long enough for every warning that a start could cause. */
const QUIET_MS = 12_000;

/** The events and the log of a machine from now on. */
class Journal {
  readonly events: NodeEvent[] = [];
  readonly warnings: string[] = [];

  constructor(machine: Machine) {
    const log = new EventLog({
      level: "warn",
      node: null,
      write: (line) => this.warnings.push(formatLineAsText(line, null)),
    });
    machine.onEvent = (event) => {
      this.events.push(event);
      // Simulated nodes have neither TLS nor tokens, and do not listen on loopback.
      if (event.kind !== "unprotected") log.add(event);
    };
  }

  count(kind: NodeEvent["kind"]): number {
    return this.events.filter((event) => event.kind === kind).length;
  }
}

function journalsOf(machines: Iterable<Machine>): readonly Journal[] {
  return Array.from(machines, (machine) => new Journal(machine));
}

function threeOf(site: VirtualCluster): readonly [Machine, Machine, Machine] {
  return [...site.members] as [Machine, Machine, Machine];
}

async function found(site: VirtualCluster): Promise<void> {
  for (const machine of site.members) machine.start();
  await site.world.until(() => site.isSetUp);
  await site.world.sleep(2_000);
}

function addJoiners(site: VirtualCluster, count: number): readonly Machine[] {
  return Array.from({ length: count }, () => site.addMachine());
}

Deno.test(
  "three nodes that start within three seconds, in any order, log no warning",
  heavy,
  async () => {
    for (const seed of SEEDS) {
      await withMachines(async (site) => {
        const journals = journalsOf(site.members);
        for (const machine of site.world.prngFor("order").shuffled(site.members)) {
          machine.start();
          await site.world.sleep(1_500);
        }
        await site.world.sleep(QUIET_MS);
        assert(site.isSetUp);
        assertEquals(journals.flatMap(({ warnings }) => warnings), []);
      }, { ...FOUNDERS, heals: seed % 2 === 0, seed });
    }
  },
);

Deno.test(
  "two nodes that join at once with one list of all URLs log no warning, and programs get each failed attempt",
  heavy,
  async () => {
    let failedDials = 0;
    for (const seed of SEEDS) {
      await withMachines(async (site) => {
        const [founder] = site.members;
        const joiners = addJoiners(site, 2);
        const journals = journalsOf(site.machines);
        const urls = [...joiners, site.addMachine(), founder!].map(({ url }) => url);
        for (const machine of joiners) {
          machine.flags = { join: urls.join() };
          machine.start();
        }
        await site.world.sleep(seed % 2 * 2_000);
        founder!.start();
        await site.world.sleep(QUIET_MS);
        assertEquals(founder!.configuration?.voters.length, 3);
        assertEquals(journals.flatMap(({ warnings }) => warnings), []);
        const tried = journals[1]!.events.flatMap((each) =>
          each.kind === "joining" ? each.url : []
        );
        assertEquals(tried.slice(0, 3), urls.slice(0, 3));
        for (const journal of journals) failedDials += journal.count("peer_down");
      }, { seed });
    }
    assertGreater(failedDials, 0);
  },
);

Deno.test(
  "a member that heals at once causes no warning on any node",
  heavy,
  async () => {
    for (const seed of SEEDS) {
      await withMachines(async (site) => {
        await found(site);
        const followers = threeOf(site).filter((machine) => machine !== site.leader);
        const emptied = followers[seed % 2]!;
        const former = emptied.nodeId!;
        const journals = journalsOf(site.members);
        site.store.dismissed.add(former);
        emptied.wipe(site.store.revision);
        await site.world.sleep(500);
        emptied.start();
        await site.world.sleep(QUIET_MS);
        assert(site.leader!.configuration!.voters.includes(emptied.nodeId!));
        assertEquals(journals.flatMap(({ warnings }) => warnings), []);
      }, { ...FOUNDERS, heals: true, seed });
    }
  },
);

Deno.test(
  "a node that starts alone names the missing voters once within ten seconds, and reports its recovery",
  heavy,
  async () => {
    for (const at of [0, 2]) {
      await withMachines(async (site) => {
        const alone = threeOf(site)[at]!;
        const others = site.list.toSpliced(at, 1);
        const journal = new Journal(alone);
        alone.start();
        assert(await site.world.until(() => journal.count("no_majority") > 0, 10_000));
        const names = others.map(({ id, url }) => `${id} at ${url}`).join(", ");
        assertMatch(journal.warnings.at(-2)!, new RegExp(`cannot reach a majority.* ${names};`));
        assertMatch(journal.warnings.at(-1)!, new RegExp(`all initial members.* ${names};`));
        await site.world.sleep(30_000);
        // The highest id dials nobody.
        const failures = journal.warnings.filter((line) =>
          /^WARN +n1 no connection to n[23]: /.test(line)
        );
        assertEquals([failures.length, journal.warnings.length], at === 0 ? [2, 4] : [0, 2]);
        threeOf(site)[1].start();
        await site.world.sleep(QUIET_MS);
        assertEquals([journal.count("no_majority"), journal.count("has_majority")], [1, 1]);
      }, FOUNDERS);
    }
  },
);

Deno.test("a founder with --heal on that starts alone names each member that it waits for", () =>
  withMachines(async (site) => {
    const alone = threeOf(site)[2];
    const journal = new Journal(alone);
    alone.start();
    await site.world.sleep(10_000);
    const named = site.list.map(({ url }) => journal.warnings.filter((line) => line.includes(url)));
    assertEquals(named.map(({ length }) => length), [1, 1, 0]);
  }, { ...FOUNDERS, heals: true }));

Deno.test(
  "a leader or follower whose peers fall silent warns within ten seconds, once for each episode",
  heavy,
  () =>
    withMachines(async (site) => {
      await found(site);
      for (const isLeader of [true, false, false]) {
        const alone = threeOf(site).find((machine) => (machine === site.leader) === isLeader)!;
        const journals = journalsOf(site.members);
        const own = journals[threeOf(site).indexOf(alone)]!;
        site.network.cuts.add((from, to) => from === alone.address || to === alone.address);
        assert(await site.world.until(() => own.count("no_majority") > 0, 10_000));
        await site.world.sleep(QUIET_MS);
        site.endFaults();
        await site.world.sleep(QUIET_MS);
        assertEquals(
          journals.map((each) => [each.count("no_majority"), each.count("has_majority")]),
          journals.map((each) => each === own ? [1, 1] : [0, 0]),
        );
      }
    }, FOUNDERS),
);

Deno.test(
  "a rolling restart causes no warning, and a node that stays down causes one on each peer",
  heavy,
  async () => {
    for (const seed of SEEDS) {
      await withMachines(async (site) => {
        await found(site);
        const journals = journalsOf(site.members);
        for (const machine of [site.leader!, ...site.members]) {
          await machine.stop();
          await site.world.sleep(2_000);
          machine.start();
          await site.world.sleep(QUIET_MS);
        }
        assertEquals(journals.flatMap(({ warnings }) => warnings), []);
        const { nodeId } = site.leader!;
        await site.leader!.stop();
        await site.world.sleep(QUIET_MS);
        const warnings = journals.flatMap((each) => each.warnings);
        assertEquals(warnings.map((line) => line.includes(`no connection to ${nodeId}: `)), [
          true,
          true,
        ]);
      }, { ...FOUNDERS, seed });
    }
  },
);

Deno.test(
  "an election and a rolling restart cause no report of a missing majority",
  heavy,
  () =>
    withMachines(async (site) => {
      await found(site);
      const journals = journalsOf(site.members);
      site.leader!.kill();
      await site.world.sleep(QUIET_MS);
      site.startEnabled();
      for (const machine of site.members) {
        await site.world.sleep(2_000);
        await machine.stop();
        await site.world.sleep(7_000);
        machine.start();
      }
      await site.world.sleep(QUIET_MS);
      assertEquals(journals.map((journal) => journal.count("no_majority")), [0, 0, 0]);
    }, FOUNDERS),
);

Deno.test("nodes that all have --join warn that one must start without it, and not of their own URLs", () =>
  withMachines(async (site) => {
    const joiners = addJoiners(site, 3);
    const journals = journalsOf(joiners);
    const urls = joiners.map(({ url }) => url);
    for (const machine of joiners) {
      machine.flags = { join: urls.join() };
      machine.start();
    }
    await site.world.sleep(4_000);
    assertEquals(journals.flatMap(({ warnings }) => warnings), []);
    await site.world.sleep(30_000);
    const advice =
      /join the cluster: (\S+): It is waiting to join, too.* start one node without --join/;
    for (const [at, { warnings }] of journals.entries()) {
      assertEquals(warnings.map((line) => advice.exec(line)?.[1]).sort(), urls.toSpliced(at, 1));
    }
  }, {}));

Deno.test("a node whose --join names only itself warns of that", () =>
  withMachines(async (site) => {
    const machine = site.addMachine();
    const { warnings } = new Journal(machine);
    machine.flags = { join: machine.url };
    machine.start();
    assert(await site.world.until(() => warnings.length > 0, 10_000));
    await site.world.sleep(QUIET_MS);
    assertEquals(warnings.length, 1);
    assertMatch(
      warnings[0]!,
      /The URL leads to this node itself, .* start one node without --join/,
    );
  }, {}));
