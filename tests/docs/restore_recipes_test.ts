// The manual's restore recipes as printed, in a shell that goes on after errors, as an operator's
// does. Shell functions replace the programs that would reach a node. tests/deploy runs the recipe
// for hosts on real nodes.

import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { existsSync, readdirSync } from "node:fs";
import { run } from "../../tools/run.ts";
import { withNode } from "../cli/in_process_node.ts";
import { readBlocks } from "../support/harness/checkout.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

const NODES = ["n1", "n2", "n3"];

/** They record their calls, and fail the restore of the node in `FAILING`. */
const STAND_INS = `
  deno() { "$DENO" "$@"; }
  raftkv() {
    case "$RAFTKV_ID $*" in "$FAILING snapshot restore"* | *"--id $FAILING "*) return 5 ;; esac
    deno run --quiet --allow-all "$MAIN" "$@"
  }
  docker() {
    echo "$*" >> calls
    [ "$2" = run ] || return 0
    shift 4
    local program=raftkv
    if [ "$1" = --entrypoint ]; then program=$2; shift 2; fi
    RAFTKV_ID=$1 RAFTKV_DATA=data/$1 \\
      RAFTKV_CLUSTER=n1=http://n1:8001,n2=http://n2:8002,n3=http://n3:8003 $program "\${@:2}"
  }
  ssh() { echo "$*" >> calls; [[ $* != root@10.0.0.\${FAILING#n}*"snapshot restore"* ]]; }
  ready() { :; }
  date() { echo $$; }
  pod() {
    local id=n$(($1 + 1)) program=(deno "\${@:2}")
    [ "$2" = eval ] || program=(raftkv "\${@:4}")
    RAFTKV_ID=$id RAFTKV_DATA=data/$id \\
      RAFTKV_CLUSTER=n1=http://n1:8001,n2=http://n2:8001,n3=http://n3:8001 "\${program[@]}"
  }
  paused() { :; }
  restart() { echo "$1" >> calls; }`;

/** Returns a folder with a backup, and the data directories of three nodes. */
async function prepareFolder(): Promise<TemporaryDirectory> {
  const folder = new TemporaryDirectory();
  await withNode(async ({ env }) => {
    const backup = await (await fetch(`${env.RAFTKV_ENDPOINTS}/v1/snapshot`)).bytes();
    for (const name of ["monday", "latest"]) {
      Deno.writeFileSync(`${folder.path}/${name}.backup`, backup);
    }
  });
  for (const node of NODES) {
    Deno.mkdirSync(`${folder.path}/data/${node}`, { recursive: true });
    folder.write(`data/${node}/old.wal`, node);
  }
  return folder;
}

/** Runs the recipe of a section. Returns the calls of the stand-ins. */
async function follow(
  [document, heading]: readonly [string, string],
  { folder, failing, command = "snapshot restore" }: {
    readonly folder: TemporaryDirectory;
    readonly failing?: string;
    readonly command?: string;
  },
): Promise<string> {
  const recipe = readBlocks(document, heading).find((block) => block.includes(command));
  folder.write("calls", "");
  const { code, stderr } = await run("bash", ["-c", `${STAND_INS}\n${recipe}`], {
    cwd: folder.path,
    env: { DENO: Deno.execPath(), MAIN, FAILING: failing ?? "none" },
  });
  assertEquals(code === 0, failing === undefined, stderr);
  return Deno.readTextFileSync(`${folder.path}/calls`);
}

/** Returns where the nodes' old files are, with `…` in place of times. */
function oldFilesIn({ path }: TemporaryDirectory): string[] {
  return readdirSync(`${path}/data`, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith("old.wal")).map((name) => name.replace(/-\d+/, "-…")).sort();
}

function assertRestored({ path }: TemporaryDirectory): void {
  for (const node of NODES) {
    assert(!existsSync(`${path}/data/${node}/old.wal`));
    assertNotEquals(
      [...Deno.readDirSync(`${path}/data/${node}`)].filter((each) => each.isFile),
      [],
    );
  }
}

Deno.test(
  "[system] the restore recipe for hosts leaves all nodes disabled if the restore fails on any",
  needs("bash"),
  async () => {
    using folder = await prepareFolder();
    const section = ["docs/backup.md", "Restore"] as const;
    for (const failing of NODES) {
      const calls = await follow(section, { folder, failing });
      assertEquals(calls.match(/systemctl .*/g), NODES.map(() => "systemctl disable --now raftkv"));
    }
    assertEquals((await follow(section, { folder })).match(/enable --now/g)?.length, 3);
  },
);

Deno.test(
  "[system] the restore recipe for the local cluster replaces the data only if every restore succeeds",
  needs("bash"),
  async () => {
    using folder = await prepareFolder();
    const section = ["docs/backup.md", "Restore the local cluster"] as const;
    await follow(section, { folder, failing: "n2" });
    assertEquals(oldFilesIn(folder), NODES.map((node) => `${node}/old.wal`));
    await follow(section, { folder });
    assertEquals(oldFilesIn(folder), NODES.map((node) => `before-…/${node}/old.wal`));
    assertRestored(folder);
  },
);

Deno.test(
  "[system] the restore recipe for Compose keeps the volumes and the old data, and starts no node after a failure",
  needs("bash"),
  async () => {
    using folder = await prepareFolder();
    const section = ["docs/containers.md", "Docker Compose"] as const;
    const lifecycleOf = (calls: string) => calls.match(/^compose (?!run ).*/gm);
    assertEquals(lifecycleOf(await follow(section, { folder, failing: "n2" })), ["compose down"]);
    const calls = await follow(section, { folder });
    assertEquals(lifecycleOf(calls), ["compose down", "compose up --build"]);
    assertEquals(oldFilesIn(folder), NODES.map((node) => `${node}/before-…/old.wal`));
    assertRestored(folder);

    folder.write("monday.backup", "not a backup");
    assertEquals(lifecycleOf(await follow(section, { folder, failing: "all" })), null);
  },
);

Deno.test(
  "[system] the recipes for Kubernetes keep the data directory, and leave the pods paused after a failure",
  needs("bash"),
  async () => {
    using folder = await prepareFolder();
    const section = ["docs/containers.md", "Kubernetes"] as const;
    const recovery = { folder, failing: "n1", command: " recover " };
    assertEquals(await follow(section, recovery), "RAFTKV_PAUSE=on\n");
    assertEquals(await follow(section, { folder, failing: "n2" }), "RAFTKV_PAUSE=on\n");
    assertEquals(await follow(section, { folder }), "RAFTKV_PAUSE=on\nRAFTKV_PAUSE-\n");
    assertEquals(oldFilesIn(folder), NODES.map((node) => `${node}/before-…/old.wal`));
    assertRestored(folder);
    const recovered = await follow(section, { folder, command: " recover " });
    assertEquals(recovered, "RAFTKV_PAUSE=on\nRAFTKV_PAUSE-\n");

    folder.write("latest.backup", "not a backup");
    assertEquals(await follow(section, { folder, failing: "all" }), "");
  },
);
