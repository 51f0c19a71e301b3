// The staging and the renames of a pull.

import { dirname } from "node:path";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { RawValue } from "@raftkv/client";
import { StagingAndMarkerFiles } from "../../../../cli/commands/pull/work_files.ts";
import { planPull } from "../../../../cli/commands/pull/plan.ts";
import { writePlan } from "../../../../cli/commands/pull/write.ts";
import { CommandFailure } from "../../../../cli/failures.ts";
import { withNode } from "../../in_process_node.ts";
import { folderOf } from "../sync/sources.ts";
import { filesIn, putAll } from "./folders.ts";
import { IS_WINDOWS, unlessWindows } from "../../../support/windows.ts";

/** Returns the arguments with which a folder gets exactly these files. */
function planned(folder: string, names: readonly string[]) {
  const keys = names.map((name) => ({ name, raw: new RawValue('"new"') }));
  const target = {
    folder,
    isExcluded: () => false,
    isProtected: () => false,
    mayDelete: true,
    ignoresCase: () => false,
  };
  const own = new StagingAndMarkerFiles({ folder, prefix: "p/" });
  const stop = new AbortController();
  const options = { folder, own, hasCommand: true, signal: stop.signal };
  return { plan: planPull(keys, target), options, own, stop };
}

for (const [step, lost] of [["staging", "z"], ["the check of a planned deletion", "y"]] as const) {
  Deno.test(`a pull that fails before its renames (during ${step}) leaves the folder unchanged`, async () => {
    using folder = folderOf({ "a": "old", "old": "old", "y/old": "old", "z/b": "old" });
    const { plan, options } = planned(folder.path, ["a", "new/c", "z/b"]);
    Deno.removeSync(`${folder.path}/${lost}`, { recursive: true });
    const before = filesIn(folder.path);
    await assertRejects(() => writePlan(plan, options), Error, "nothing was changed");
    assertEquals(filesIn(folder.path), before);
  });
}

Deno.test("aborting writePlan during staging leaves the folder unchanged", async () => {
  using folder = folderOf({ a: "old", b: "old" });
  const { plan, options, stop } = planned(folder.path, ["a", "b"]);
  const writing = writePlan(plan, options);
  stop.abort();
  await assertRejects(() => writing, Error, "nothing was changed");
  assertEquals(filesIn(folder.path), { a: "old", b: "old" });
});

Deno.test("writePlan marks the reload as pending before the first rename, and finishes renaming despite an abort", async () => {
  using folder = folderOf({ a: "old", b: "old" });
  for (const name of ["a", "b"]) Deno.chmodSync(`${folder.path}/${name}`, 0o640);
  const { plan, options, own, stop } = planned(folder.path, ["a", "b"]);
  const mode = IS_WINDOWS ? modeOf(`${folder.path}/a`) : 0o640;
  let modes: number[] = [];
  own.markReload = () => {
    const files = filesIn(folder.path);
    const staged = Object.keys(files).filter((name) => files[name] === "new");
    modes = staged.map((name) => name.startsWith(".") ? modeOf(`${folder.path}/${name}`) : 0);
    return Promise.resolve(stop.abort());
  };
  await writePlan(plan, options);
  assertEquals([modes, filesIn(folder.path)], [[mode, mode], { a: "new", b: "new" }]);
});

Deno.test("pull removes temporary files left by a killed pull, but not those of another prefix", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ "sub/a": "1" });
    for (const prefix of ["p/", "other/"]) {
      Deno.writeTextFileSync(
        new StagingAndMarkerFiles({ folder: folder.path, prefix }).stagedPath("sub"),
        prefix,
      );
    }
    await putAll(kv, { "sub/a": "1" });
    await command(`pull p/ ${folder.path}`);
    assertEquals(Object.values(filesIn(folder.path)).sort(), ["1", "other/"]);
  }));

Deno.test("writePlan reports a failed rename, still does the other renames, and deletes nothing", async () => {
  using folder = folderOf({ old: "old" });
  const { plan, options, own } = planned(folder.path, ["a", "m", "z"]);
  Deno.mkdirSync(`${folder.path}/m`);
  const { message, exitCode } = await assertRejects(() => writePlan(plan, options), CommandFailure);
  assertMatch(
    message,
    IS_WINDOWS ? /\\m: .* \(os error 5\); other/ : /\/m: Is a directory \(os error \d+\); other/,
  );
  assertEquals([exitCode, own.isReloadPending], [3, true]);
  own.clearReload();
  assertEquals(filesIn(folder.path), { a: "new", z: "new", old: "old" });
});

Deno.test("two pulls of one folder can both mark a pending reload and delete the same file without an error", async () => {
  using folder = folderOf({ old: "old" });
  const pulls = [planned(folder.path, ["a"]), planned(folder.path, ["a"])];
  await Promise.all(pulls.map(({ own }) => own.markReload()));
  for (const { plan, options } of pulls) await writePlan(plan, options);
});

Deno.test(
  "the temporary file for a private target is never accessible to group or others",
  unlessWindows("modes"),
  async () => {
    using folder = folderOf({ "private/key": "old" });
    Deno.chmodSync(`${folder.path}/private/key`, 0o400);
    const { plan, options, own } = planned(folder.path, ["private/key"]);
    const seen: [folder: string, rightsOfOthers: number][] = [];
    const look = () => {
      const name = Object.keys(filesIn(folder.path)).find((name) => name.endsWith(".tmp"))!;
      seen.push([dirname(name), modeOf(`${folder.path}/${name}`) & 0o077]);
    };
    // Whoever opens the file while it is still empty can read what comes later.
    const { raw } = plan.writes[0]!;
    const { bytes } = raw;
    Object.defineProperty(raw, "bytes", { get: () => (look(), bytes) });
    own.markReload = () => Promise.resolve(look());
    await writePlan(plan, options);
    assertEquals(seen, [["private", 0], ["private", 0]]);
  },
);

function modeOf(path: string): number {
  return Deno.statSync(path).mode! & 0o777;
}
