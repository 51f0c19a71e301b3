// The stories of bugs, on the core as the playground's build changes it.

import { assertEquals, assertNotEquals } from "@std/assert";
import * as production from "../../../web/playground/run/run.ts";
import { BUGS, bugScenarioOf } from "../../../web/playground/scenarios/bugs.ts";
import { bundleWithBugs } from "../../../tools/page/build.ts";

const { "run.js": bundle } = await bundleWithBugs("web/playground/run/run.ts");
const { Run }: typeof production = await import(
  `data:text/javascript,${encodeURIComponent(bundle!)}`
);

for (const name of BUGS.keys()) {
  Deno.test(`the demo of the injected bug ${name} violates an invariant, does visible harm and has no needless action`, () => {
    const story = bugScenarioOf(name, { isFixed: false });
    const { frames } = new Run(story);
    assertEquals(frames[0]!.violation, null);
    const { violation, harm } = frames.at(-1)!;
    assertNotEquals(violation, null);
    assertNotEquals(harm, null);
    const step = story.steps[0]!;
    for (const [at, line] of step.script.entries()) {
      if (typeof line !== "string") continue;
      const shorter = { ...story, steps: [{ ...step, script: step.script.toSpliced(at, 1) }] };
      assertEquals(new Run(shorter).frames.at(-1)!.harm, null, `"${line}" is needless`);
    }
  });

  Deno.test(`with the bug ${name} switched off, its demo runs exactly as on the production core and does no harm`, () => {
    const story = bugScenarioOf(name, { isFixed: true });
    const { frames, unmetConditionCount } = new Run(story);
    const { violation, harm, digest } = frames.at(-1)!;
    assertEquals([unmetConditionCount, violation, harm], [0, null, null]);
    assertEquals(digest, new production.Run(story).frames.at(-1)!.digest);
  });
}
