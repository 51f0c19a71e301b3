// The bulk commands, in sequences in which each works on what the ones before have left.

import type { ServedNode } from "../../tests/support/harness/processes/served_node.ts";
import type { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { jsonOf, pairsOf, TEXT_FILES, type TextFile } from "./files.ts";

/** The surroundings of a scenario. */
export interface Stage {
  /** The number of keys. */
  readonly count: number;
  /** The working directory of the commands. */
  readonly directory: TemporaryDirectory;
  /** The node of the commands. It is empty at first. */
  readonly node: ServedNode;
  /** Starts the empty node of another cluster. */
  readonly startNode: () => Promise<ServedNode>;
  /**
   * Measures a command line, whose arguments are separated by spaces.
   *
   * @param expected What shows that it did all its work: the least number of lines of its output, or
   *   a text in it, with numbers as plain digits.
   */
  readonly time: (name: string, line: string, expected: number | string) => Promise<void>;
}

/** A sequence of commands. */
export interface Scenario {
  readonly name: string;
  readonly run: (stage: Stage) => Promise<void>;
}

/** All scenarios. */
export const SCENARIOS: readonly Scenario[] = [
  ...TEXT_FILES.map((file): Scenario => ({
    name: `import ${file.name}`,
    run: (stage) => importText(stage, file),
  })),
  { name: "Deno KV", run: copyDenoKv },
  { name: "reads and copies", run: readAndCopy },
  { name: "changes", run: changeAndUndo },
  { name: "history", run: readHistory },
  { name: "folders", run: copyFolder },
];

const SYNC_FLAGS = "--allow-non-atomic --delete --yes";

async function importText({ count, directory, time }: Stage, file: TextFile): Promise<void> {
  const { name, format, extension, textOf } = file;
  const path = `pairs.${extension ?? "txt"}`;
  directory.write(path, textOf(pairsOf(count)));
  const flags = extension === null ? ` --format ${format}` : "";
  const expected = `"stored":${count},"leased":0,"format":"${format}"`;
  await time(`\`import\`: ${name}`, `import ${path}${flags} --json`, expected);
}

async function copyDenoKv({ count, directory, node, time }: Stage): Promise<void> {
  {
    using file = await Deno.openKv(`${directory.path}/in.sqlite3`);
    for (let at = 0; at < count;) {
      const write = file.atomic();
      do write.set(["users", at], { at }); while (++at < count && at % 500 > 0);
      await write.commit();
    }
  }
  const all = `${count} `;
  await time("`import`: Deno KV file", "import in.sqlite3", all);
  await time("`export`: Deno KV file", "export --deno-kv out.sqlite3", all);
  await time("`import`: Deno KV server", `import ${node.url} --format deno-kv --database b`, all);
}

async function readAndCopy(stage: Stage): Promise<void> {
  const { count, directory, node, startNode, time } = stage;
  const all = `${count}`;
  directory.write("1.json", jsonOf(pairsOf(count)));
  await time("`import --dry-run`", "import 1.json --dry-run", all);
  await time("`sync`: new keys", `sync 1.json a/ ${SYNC_FLAGS}`, count);
  await time("`list`", "list a/", count);
  await time("`export`", "export a/", count);
  await time("`search`", "search value a/", count);
  await time("`count`", "count a/", all);
  await time("`du`", `du a/ --sort name --limit ${count}`, count);
  await time("`snapshot save`", "snapshot save backup", "saved");
  await time("`snapshot inspect`", "snapshot inspect backup", all);
  const member = `--data restored --id n1 --cluster n1=${node.url}`;
  await time("`snapshot restore`", `snapshot restore backup ${member}`, "restored");
  await time("`wal verify`", "wal verify restored", 1);
  const { url } = await startNode();
  await time("`import`: etcd server", `import ${node.url} --format etcd --node ${url} --yes`, all);
}

async function changeAndUndo({ count, directory, node, time }: Stage): Promise<void> {
  const all = `${count}`;
  for (const version of [1, 2]) directory.write(`${version}.json`, jsonOf(pairsOf(count, version)));
  await time("`import --prefix`", "import 1.json --prefix a/", all);
  const { revision } = await node.client.listPage({ limit: 1 });
  await time("`sync`: changed keys", `sync 2.json a/ ${SYNC_FLAGS}`, 2 * count);
  await time("`diff`", `diff ${revision} now a/`, 2 * count);
  await time("`snapshot save`: with history", "snapshot save backup", "saved");
  await time("`rollback --dry-run`", `rollback a/ --to ${revision} --dry-run`, count);
  await time("`rollback --to`", `rollback a/ --to ${revision} --yes`, all);
  await time("`rollback --from`", "rollback a/ --from backup --yes", all);
  await time("`del --prefix`", "del --prefix a/ --yes", all);
}

async function readHistory({ count, node, time }: Stage): Promise<void> {
  for (let at = 0; at < count; at += 500) {
    const length = Math.min(500, count - at);
    await Promise.all(Array.from({ length }, (_, more) => node.client.put("key", at + more)));
  }
  await time("`history`", "history key", count);
}

async function copyFolder({ count, directory, time }: Stage): Promise<void> {
  Deno.mkdirSync(`${directory.path}/in`);
  for (const [key, value] of pairsOf(count)) directory.write(`in/${key}`, value);
  await time("`sync`: folder", `sync in a/ ${SYNC_FLAGS}`, count);
  await time("`pull`", "pull a/ out", `${count}`);
}
