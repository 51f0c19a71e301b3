// A folder that changes while it is read. The test of exclusions runs between two reads, and makes the change.

import { assertEquals, assertThrows } from "@std/assert";
import { type FolderContents, readFolder } from "../../../cli/sources/folder.ts";
import { folderOf } from "../commands/sync/sources.ts";
import { unlessWindows } from "../../support/windows.ts";

function textsOf({ values }: FolderContents): Record<string, string> {
  return Object.fromEntries(Array.from(values, ([name, { json }]) => [name, JSON.parse(json)]));
}

function switchLink(link: string, target: string): void {
  Deno.symlinkSync(target, `${link}_tmp`);
  Deno.renameSync(`${link}_tmp`, link);
}

/** Returns a test of exclusions that excludes nothing, and acts when it first meets a name. */
function onceAt(name: string, act: () => void): (name: string) => boolean {
  let hasActed = false;
  return (met) => {
    if (met === name && !hasActed) act();
    hasActed ||= met === name;
    return false;
  };
}

const OLD = { "..1/a": "1", "..1/b/c": "1", "..1/gone": "1" };
const NEW = { "..2/a": "2", "..2/b/c": "2", "..2/new": "2", "..2/.env": "2" };

function volume() {
  const folder = folderOf({ ...OLD, ...NEW });
  Deno.symlinkSync("..1", `${folder.path}/..data`);
  for (const name of ["a", "b", "gone"]) {
    Deno.symlinkSync(`..data/${name}`, `${folder.path}/${name}`);
  }
  return folder;
}

for (const deletesOld of [false, true]) {
  Deno.test(
    `readFolder reads one consistent version of a Kubernetes volume updated mid-read (old version ${
      deletesOld ? "gone" : "left"
    })`,
    unlessWindows("links"),
    () => {
      using folder = volume();
      const update = () => {
        switchLink(`${folder.path}/..data`, "..2");
        if (deletesOld) Deno.removeSync(`${folder.path}/..1`, { recursive: true });
      };
      const read = readFolder(folder.path, onceAt("b/c", update));
      assertEquals([textsOf(read), read.leftOut], [{ "a": "2", "b/c": "2", "new": "2" }, [".env"]]);
    },
  );
}

Deno.test(
  "readFolder reads one consistent version if the folder's symlink is switched mid-read",
  unlessWindows("links"),
  () => {
    using folder = folderOf({ ...OLD, ...NEW });
    const link = `${folder.path}/current`;
    Deno.symlinkSync("..1", link);
    const read = readFolder(link, onceAt("b/c", () => switchLink(link, "..2")));
    assertEquals(textsOf(read), { "a": "2", "b/c": "2", "new": "2" });
  },
);

Deno.test("readFolder throws if a volume keeps switching versions", unlessWindows("links"), () => {
  using folder = volume();
  let version = 1;
  const update = (name: string) => {
    if (name === "b/c") switchLink(`${folder.path}/..data`, `..${version = 3 - version}`);
    return false;
  };
  assertThrows(() => readFolder(folder.path, update), Error, "keeps switching");
});
