// The command of a watcher, one pull at a time.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { rawJson } from "@raftkv/client";
import type { Invocation } from "../../../../cli/command.ts";
import {
  FolderUpdaterAndReloader,
  type PullOptions,
} from "../../../../cli/commands/pull/puller.ts";
import { pause } from "../../../../cli/pause.ts";
import { Output } from "../../../../cli/terminal/output.ts";
import { FailureTolerantStreams } from "../../../../cli/terminal/streams.ts";
import { until } from "../../../support/harness/until.ts";
import { FakeSurroundings } from "../../fake_surroundings.ts";
import { folderOf } from "../sync/sources.ts";
import { Reloads } from "./folders.ts";

/** Returns a watcher of the command's folder. Its `pull` brings it to the given values. */
function watcherOf({ folder, runProgram }: Pick<Reloads, "folder" | "runProgram">, wait = pause) {
  const context = new FakeSurroundings([], { runProgram });
  const output = new Output(new FailureTolerantStreams(context), { isJson: false });
  const goal: PullOptions = {
    prefix: "p/",
    folder,
    command: ["reload"],
    mayDelete: true,
    deletionsMax: Infinity,
    isExcluded: (name) => name === "excluded",
    isProtected: () => false,
    isDry: false,
    isRaw: false,
  };
  const options = { goal, signal: new AbortController().signal, pause: wait };
  const puller = new FolderUpdaterAndReloader(
    { context, output } as unknown as Invocation,
    options,
  );
  const pull = (values: Readonly<Record<string, number>>) => {
    const keys = Object.entries(values).map(([name, n]) => ({ name, raw: rawJson(`${n}`) }));
    return puller.pull({ revision: 1, keys });
  };
  return { pull, stderr: context.stderr };
}

Deno.test("after its first pull, pull --watch runs its reload command even if another pull already updated the files", async () => {
  using folder = folderOf({});
  const reloads = new Reloads(folder.path);
  const [other, watcher] = [watcherOf(new Reloads(folder.path)), watcherOf(reloads)];
  for (const values of [{ a: 1 }, { a: 2 }, { a: 2, b: 3 }, { b: 3 }, { b: 3, excluded: 4 }]) {
    await other.pull(values);
    await watcher.pull(values);
  }
  assertEquals(reloads.seen, [{ a: "2" }, { a: "2", b: "3" }, { b: "3" }]);
  assertEquals(watcher.stderr.text, "");
});

Deno.test("pull --watch keeps retrying its failed reload command even after another pull succeeds", async () => {
  using folder = folderOf({});
  const reloads = new Reloads(folder.path);
  reloads.code = 1;
  const [killed, restarted] = [watcherOf(reloads), watcherOf(reloads)];
  await assertRejects(() => killed.pull({ a: 1 }));
  await assertRejects(() => restarted.pull({ a: 1 }));
  await watcherOf(new Reloads(folder.path)).pull({ a: 1 });
  await assertRejects(() => restarted.pull({ a: 1 }));
  await assertRejects(() => watcherOf(reloads).pull({ a: 1 }));
  assertEquals(reloads.seen.length, 4);
});

Deno.test("pull prints a note if the reload command is still running after 30 s", async () => {
  using folder = folderOf({});
  const runProgram = (): Promise<number> => until("the note", () => stderr.text !== "" && 0);
  const { pull, stderr } = watcherOf({ folder: folder.path, runProgram }, () => Promise.resolve());
  await pull({ a: 1 });
  assertMatch(stderr.text, /reload still runs after 30 s/);
});
