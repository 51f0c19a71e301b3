// The hosted workflows, as far as they can be checked without their host.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import project from "../../deno.json" with { type: "json" };
import { writeBundle } from "../../tools/bundle/main.ts";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { run } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { SUBTASKS } from "../../tools/task/subtasks.ts";
import { needs } from "../support/needs.ts";

const WORKFLOWS = ["change", "nightly", "release", "windows"].map((name) =>
  `.github/workflows/${name}.yml`
);

Deno.test("[system] actionlint finds no fault in the workflows", needs("actionlint"), async () => {
  const { code, stdout, stderr } = await run("actionlint", WORKFLOWS, { cwd: CHECKOUT });
  assertEquals(code, 0, stdout + stderr);
});

Deno.test("the workflows call only existing tasks and use the Dockerfile's Deno version", () => {
  const [, version] = /distroless-(\S+)/.exec(read("Dockerfile")) ?? [];
  const subtasks: Record<string, object> = SUBTASKS;
  for (const text of WORKFLOWS.map(read)) {
    assertStringIncludes(text, `\n  DENO_VERSION: ${version}\n`);
    for (const [call, task = "", name = ""] of text.matchAll(/ task:? ([\w:]+) ?([\w-]*)/g)) {
      assert(task in subtasks ? name in subtasks[task]! : task in project.tasks, call);
    }
  }
});

Deno.test("the workflows pin their runner versions instead of using -latest", () => {
  for (const path of WORKFLOWS) assertEquals(read(path).match(/\w+-latest/g), null, path);
});

Deno.test("a release waits for no job on Windows", () => {
  const release = read(".github/workflows/release.yml");
  const called = Array.from(release.matchAll(/uses: \.\/(\S+)/g), ([, path = ""]) => read(path));
  assertEquals(called.length, 1);
  assertEquals([release, ...called].join().match(/windows-\d+/g), null);
  assertStringIncludes(read(".github/workflows/windows.yml"), "runs-on: windows-");
});

Deno.test("each job that builds a release switches to the real @std first", () => {
  const jobs = read(".github/workflows/release.yml").split("    steps:\n");
  const builds = jobs.flatMap((job) => /(?:task|docker) build \S+/.exec(job) ?? []);
  assertEquals(builds, ["task build real-std", "task build real-std"]);
});

Deno.test(
  "[system] the smoke test passes with the bundle, and fails with a program that only exits",
  needs("curl"),
  async () => {
    using directory = new TemporaryDirectory();
    const bundle = `${directory.path}/raftkv.js`;
    await writeBundle(bundle);
    const smoke = (...command: string[]) =>
      run(Deno.execPath(), ["task", "stress", "smoke", ...command], { cwd: CHECKOUT });
    const { code, stderr } = await smoke(Deno.execPath(), "-A", bundle);
    assertEquals(code, 0, stderr);
    assertEquals((await smoke("true")).code, 1);
  },
);
