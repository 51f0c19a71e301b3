// RaftKV and etcd side by side, on this machine, in one run: `deno task bench`.

import { parseArgs } from "@std/cli/parse-args";
import { InProcessCluster } from "../tests/support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { applicationRows, CHECK_SHAPES, SHAPES } from "./compare/applications.ts";
import { buildCommit, LAST_RELEASE } from "./compare/baseline.ts";
import { largeStoreRows } from "./compare/bulk.ts";
import { commandRows } from "./compare/commands.ts";
import { CLIENT_WORKS, etcdApiRows, kubernetesWorks } from "./compare/etcd_api.ts";
import { idleRows } from "./compare/idle.ts";
import { ETCD, startEtcd } from "./compare/etcd_system.ts";
import { reportStep, requireCommit, requireProgram, versionOf } from "./compare/task.ts";
import { startRaftKv } from "./compare/raftkv_system.ts";
import { type Table, writeResult } from "./compare/result_file.ts";
import { APPLICATIONS, DEPLOYED, KUBERNETES, PLAIN, type Setup, SETUPS } from "./compare/setup.ts";
import { clusterRows, type Field, memoryRows, type Scale } from "./compare/suite.ts";
import { type Row, standingTo, tableOf } from "./compare/table.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";

const HELP = `RaftKV and etcd side by side: three processes each, in one run

Usage: deno task bench compare [--check | --short] [--baseline COMMIT] [--alone] [--setup NAME]
                               [--outages | --stores] [--rounds N] [--seconds N] [--kills N]
                               [--memory N] [--keys N] [--out DIR]

  --check       whether the working tree is slower than the baseline, in five minutes: the table
                of applications, without etcd. It exits with 1 if a row is behind
  --short       one round of a second, two kills, no large store: to see that it works
  --baseline C  a commit to compare with; for --check, the last release (${LAST_RELEASE})
  --alone       leave etcd out
  --setup NAME  only one table: applications, deployed (TLS and tokens), plain, distant (deployed,
                and 1 ms from node to node), idle, memory, large, commands, etcd (its API) or
                kubernetes
  --outages     nothing but leaders that are killed, fall silent or hand over
  --stores      nothing but the memory under writes and the large store, which are deployed
  --rounds N    rounds of each load, the systems in turn, after one to warm up (5)
  --seconds N   seconds of each load (3)
  --kills N     leaders to end in each way (7)
  --memory N    seconds of writes, in whose second half memory counts, 0 for none (180)
  --keys N      keys of the large store, 0 for none (1000000)
  --out DIR     where result.json is written (not written if not given)

Most tables need h2load. It leaves out etcd if that is not installed:
apt-get install nghttp2-client etcd-server`;

const TASK = "bench compare";

const FULL: Scale = {
  rounds: 5,
  seconds: 3,
  kills: 7,
  memory: 180,
  idle: 25,
  imported: 50_000,
  keys: 1_000_000,
};
const CHECK: Scale = { ...FULL, seconds: 1 };
const SHORT: Scale = {
  rounds: 1,
  seconds: 1,
  kills: 2,
  memory: 2,
  idle: 1,
  imported: 1_000,
  keys: 0,
};

/** The largest store that the default quota of every machine with enough memory admits. */
const KEYS_WITHIN_QUOTA = 1_000_000;

const flags = parseArgs(Deno.args, {
  boolean: ["check", "short", "alone", "outages", "stores", "help"],
  string: ["baseline", "setup", "rounds", "seconds", "kills", "memory", "keys", "out"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

/** One table: the clusters that it takes, and its measurements. */
interface Question {
  readonly setup: Setup;
  readonly rows: (field: Field, site: InProcessCluster) => AsyncGenerator<Row>;
}

const STORES: readonly Question[] = [
  { setup: { ...DEPLOYED, name: "memory", title: "Memory under writes" }, rows: memoryRows },
  { setup: { ...DEPLOYED, name: "large", title: "A large store" }, rows: largeStoreRows },
];

const OUTAGES = SETUPS.map((setup): Question => ({
  setup,
  rows: (field) => clusterRows(field, ["outages"]),
}));

const QUESTIONS: readonly Question[] = [
  {
    setup: APPLICATIONS,
    rows: (field, site) =>
      applicationRows(field, {
        tls: { ca: site.read("ca.crt") },
        shapes: flags.check || flags.short ? CHECK_SHAPES : SHAPES,
      }),
  },
  ...SETUPS.map((setup): Question => ({
    setup,
    rows: (field) =>
      clusterRows(field, setup === DEPLOYED ? ["loads", "more", "outages"] : ["loads", "outages"]),
  })),
  { setup: { ...DEPLOYED, name: "idle", title: "An idle cluster" }, rows: idleRows },
  ...STORES,
  { setup: { ...PLAIN, name: "commands", title: "The command line" }, rows: commandRows },
  {
    setup: { ...PLAIN, name: "etcd", title: "etcd's API" },
    rows: (field) => etcdApiRows(field, CLIENT_WORKS),
  },
  {
    setup: KUBERNETES,
    rows: (field, site) => etcdApiRows(field, kubernetesWorks(site.certificates("client"))),
  },
];

if (flags.help) console.log(HELP);
else Deno.exit(await bench());

async function bench(): Promise<number> {
  const scale = readFlags(TASK, () => scaleOf(flags.short ? SHORT : flags.check ? CHECK : FULL));
  const only = flags.setup ?? (flags.check ? APPLICATIONS.name : undefined);
  const questions = (flags.outages ? OUTAGES : flags.stores ? STORES : QUESTIONS)
    .filter(({ setup: { name } }) => name === (only ?? name));
  if (questions.length === 0) usageError(TASK, `Cannot find the setup ${only}`);
  if (only !== APPLICATIONS.name) await requireProgram("h2load", "nghttp2-client");
  const versions = await otherSystems();
  using directory = new TemporaryDirectory();
  const baseline = versions.baseline && await buildCommit(versions.baseline, directory.path);
  const quota = scale.keys > KEYS_WITHIN_QUOTA ? [`--quota-bytes=${scale.keys * 512}`] : [];
  await using site = new InProcessCluster();
  const tables: Table[] = [];
  let exitCode = 0;
  for (const { setup, rows: rowsOf } of questions) {
    const starts = [
      () => startRaftKv({ ...setup, site }, { flags: quota }),
      ...baseline ? [() => startRaftKv({ ...setup, site }, { flags: quota, baseline })] : [],
      ..."etcd" in versions ? [() => startEtcd({ ...setup, site })] : [],
    ];
    const rows: Row[] = [];
    tables.push({ setup, rows });
    try {
      for await (const row of rowsOf({ starts, scale, onStep: reportStep }, site)) rows.push(row);
    } catch (error) {
      // The other tables have clusters of their own, and take an hour.
      console.error(`Cannot finish the table "${setup.title}":`, error);
      exitCode = 1;
    }
  }
  console.log(Object.entries(versions).map((each) => each.join(" ")).join(", "));
  for (const { setup, rows } of tables) {
    if (rows.length > 0) console.log(`\n${setup.title}\n\n${tableOf(rows)}`);
  }
  if (flags.out !== undefined) await writeResult(flags.out, { tables, versions, scale });
  const behind = tables.flatMap(({ rows }) => rows).filter((row) =>
    standingTo("Baseline", row) === "behind"
  );
  if (baseline) console.log(`\nRows behind ${versions.baseline}: ${behind.length}`);
  for (const { work } of behind) console.log(`  ${work}`);
  return flags.check && behind.length > 0 ? 1 : exitCode;
}

/** Returns the version of each further system that is wanted and there. */
async function otherSystems(): Promise<Record<string, string>> {
  const versions: Record<string, string> = {};
  const commit = flags.baseline ?? LAST_RELEASE;
  if (flags.check || flags.baseline !== undefined) {
    await requireCommit(TASK, commit);
    versions.baseline = commit;
  }
  if (flags.alone || flags.check) return versions;
  const version = await versionOf(ETCD);
  if (version === null) console.error(`Without etcd: ${ETCD} is not installed`);
  else versions.etcd = version;
  return versions;
}

function scaleOf(base: Scale): Scale {
  const numberOf = (name: Exclude<keyof Scale, "idle" | "imported">, min: number) =>
    parseInteger(name, { text: flags[name], base: base[name], min });
  return {
    ...base,
    rounds: numberOf("rounds", 1),
    seconds: numberOf("seconds", 1),
    kills: numberOf("kills", 1),
    memory: numberOf("memory", 0),
    keys: numberOf("keys", 0),
  };
}
