// The guides and examples in a project that installs the packages of a release.

import { assert, assertEquals, assertGreater } from "@std/assert";
import { SKIP_SYSTEM_TESTS } from "../gate/report.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { CLIENT } from "../support/harness/install/programs.ts";
import { NPM_LIBRARIES, packagesImportedBy, Project } from "../support/harness/install/project.ts";
import { Shell } from "../support/harness/install/shell.ts";
import { EXAMPLES, runExample, SNIPPETS } from "../docs/outside_samples.ts";
import {
  checkTypes,
  DENO_RUN,
  packagesOf,
  runSnippet,
  useWithDeno,
} from "../docs/outside_steps.ts";
import { DocumentsStage } from "../docs/stage.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "[system] the guides and examples work with the packages of JSR",
  needs("npm", "tar"),
  async (t) => {
    await using project = new Project();
    await project.release();
    await t.step("the clients add only the parser of cron expressions from npm", async () => {
      await project.add(NPM_LIBRARIES);
      project.write("client.mjs", CLIENT);
      await project.run("deno cache client.mjs", "rm client.mjs");
      const packages = Object.keys(JSON.parse(project.read("deno.lock")).npm);
      assertEquals(packages.map((name) => name.split("@")[0]), ["croner"]);
    });
    await project.add(packagesOf(SNIPPETS, EXAMPLES));
    await useWithDeno(t, { project });
    await t.step("the examples pass their own tests", () => testExamples(project));
  },
);

Deno.test(
  "[system] the guides and examples work with the npm tarballs",
  needs("npm", "node", "tar"),
  async (t) => {
    const snippets = SNIPPETS.filter(({ text }) => isServedByNpm([text]));
    const examples = EXAMPLES.filter(({ texts }) => isServedByNpm(texts));
    const forNode = snippets.filter(({ text }) => !text.includes("Deno."));
    assertGreater(forNode.length, 10);
    await using project = new Project();
    await project.installTarballs([...packagesOf(snippets, examples), "typescript", "@types/node"]);
    await using stage = await DocumentsStage.open();
    const site = { project, stage };
    await t.step("deno check passes", () => checkTypes(project, { snippets, examples }));
    await t.step("tsc --strict passes", async () => {
      const files = forNode.map(({ file }) => `${file}.ts`).join(" ");
      await project.run(`npx tsc --strict --target esnext --module nodenext --types node ${files}`);
    });
    for (const snippet of snippets) {
      const command = forNode.includes(snippet) ? ["node"] : DENO_RUN;
      await t.step(
        `${snippet.place} in ${command[0]}`,
        () => runSnippet(snippet, { ...site, command }),
      );
    }
    for (const example of examples) {
      await t.step(example.path, () => runExample(example, site));
    }
    for (const name of NPM_LIBRARIES) {
      const readme = project.read(`node_modules/${name}/README.md`);
      assert(readme.startsWith(`# ${name}\n`), readme);
    }
  },
);

/** Whether npm has all that the modules import. Embedded nodes and `@std` are only on JSR. */
function isServedByNpm(texts: readonly string[]): boolean {
  return packagesImportedBy(texts)
    .every((name) => NPM_LIBRARIES.includes(name) || !/^@(?:raftkv|std)\//.test(name));
}

async function testExamples({ path, env }: Project): Promise<void> {
  const shell = new Shell(CHECKOUT, {
    EXAMPLES_PROJECT: JSON.stringify({ path, env }),
    [SKIP_SYSTEM_TESTS]: "1",
  });
  const [code, said] = await shell.run("deno task test:only tests/examples");
  assertEquals(code, 0, said);
}
