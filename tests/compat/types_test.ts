// Whatever a program of an earlier release could pass, implement or read still fits today's types. The
// releases' sources come from Git. types/comparison.ts has the rules, and types/exceptions.ts the exceptions.

import { pathToFileURL } from "node:url";
import { assertArrayIncludes, assertEquals, assertGreater } from "@std/assert";
import { readTree, type Tree } from "../../tools/tidy/tree.ts";
import { needs } from "../support/needs.ts";
import { FOURTH_RELEASE, historyOf, RELEASES, THIRD_RELEASE, withRelease } from "./release.ts";
import { type Misfit, misfitsOf } from "./types/comparison.ts";
import { compile } from "./types/compiler.ts";
import { type Exception, EXCEPTIONS } from "./types/exceptions.ts";

Deno.test(
  "[system] today's public types are backward compatible with those of earlier releases",
  needs(...RELEASES.map(historyOf)),
  async (t) => {
    const today = readTree(new URL("../../", import.meta.url));
    const compilation = await compile([...await readReleases(), today]);
    const apiOf = (release: string) => compilation.apis[RELEASES.indexOf(release)]!;
    const now = compilation.apis.at(-1)!;

    for (const [at, release] of RELEASES.entries()) {
      await t.step(release, () => {
        assertGreater(apiOf(release).size, 900);
        const misfits = misfitsOf(compilation, { old: apiOf(release), now });
        const found = misfits.map(labelOf);
        const allowed = EXCEPTIONS.filter((each) => RELEASES.indexOf(each.release) >= at).flatMap(
          labelsOf,
        );
        const expected = EXCEPTIONS.filter((each) => each.release === release).flatMap(labelsOf);
        assertEquals({
          misfits: misfits.filter((misfit) => !allowed.includes(labelOf(misfit))),
          staleExceptions: expected.filter((label) => !found.includes(label)),
        }, { misfits: [], staleExceptions: [] });
      });
    }

    await t.step(`the comparison finds the types that ${FOURTH_RELEASE} changed`, () => {
      const apis = { old: apiOf(THIRD_RELEASE), now: apiOf(FOURTH_RELEASE) };
      assertArrayIncludes(misfitsOf(compilation, apis).map(labelOf), [
        "supply ApplyContext.version",
        "supply DenoKv.listenQueue",
        "read RunningNode.app",
        "read OpenOptions.settings",
        "supply ReplicatedStateMachine.version",
      ]);
    });
  },
);

async function readReleases(): Promise<Tree[]> {
  const trees: Tree[] = [];
  for (const release of RELEASES) {
    await withRelease(release, ({ directory }) => {
      trees.push(readTree(pathToFileURL(`${directory}/`)));
      return Promise.resolve();
    });
  }
  return trees;
}

function labelOf({ use, place }: Misfit): string {
  return `${use} ${place}`;
}

function labelsOf({ read = [], supply = [] }: Exception): string[] {
  return [...read.map((place) => `read ${place}`), ...supply.map((place) => `supply ${place}`)];
}
