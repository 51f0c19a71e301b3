import { pathToFileURL } from "node:url";
import { assertArrayIncludes, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { checkJobs, testJobs } from "../gate/jobs.ts";
import { causeOf, countOf } from "../gate/report.ts";
import { Runner } from "../gate/runner.ts";
import { DENO_PINNED, whyNoRuntimeTests } from "../gate/runtime_faults.ts";
import { slowestOf, timingsOf } from "../gate/slowest.ts";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { run } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { SUBTASKS } from "../../tools/task/subtasks.ts";
import { needs } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";
import project from "../../deno.json" with { type: "json" };

Deno.test("countOf counts a job without a test summary as one pass or one failure", () => {
  assertEquals(countOf("Checked 12 files", true), { passed: 1, failed: 0, skipped: [] });
  assertEquals(countOf("error: Type checking failed.", false), {
    passed: 0,
    failed: 1,
    skipped: [],
  });
});

Deno.test("countOf reads the passed and failed counts from the deno test summary", () => {
  const output = "running 3 tests\n\nok | 12 passed (4 steps) | 0 failed | 1 ignored (34ms)";
  assertEquals(countOf(output, true), { passed: 12, failed: 0, skipped: [] });
  assertEquals(countOf("FAILED | 3 passed | 2 failed (1s)", false), {
    passed: 3,
    failed: 2,
    skipped: [],
  });
});

Deno.test("countOf adds a failure if a job fails after all its tests passed", () => {
  assertEquals(countOf("ok | 5 passed | 0 failed (1s)\nerror: leak", false), {
    passed: 5,
    failed: 1,
    skipped: [],
  });
});

Deno.test("countOf reports zero passes for a job that ran no tests", () => {
  assertEquals(countOf("ok | 0 passed | 0 failed (0ms)", true), {
    passed: 0,
    failed: 0,
    skipped: [],
  });
});

Deno.test("causeOf returns the output up to the last error, without stack frames or the test summary", () => {
  const passed = "a test ... ok\n".repeat(50);
  const failure = "error: Cannot connect\n    at file:///a.ts:1:1\n\n";
  const lines = causeOf(`${passed}${failure}FAILED | 50 passed | 1 failed (1s)\nerror: Test failed`)
    .split("\n");
  assertEquals([lines.length, ...lines.slice(-2)], [20, "a test ... ok", "error: Cannot connect"]);
  assertEquals(
    causeOf("ok | 5 passed | 0 failed (1s)\nerror: leak").split("\n").at(-1),
    "error: leak",
  );
});

const TEST = { test: true, ok: false, system: false };
const OK = { test: false, ok: true, system: false };
const SYSTEM = { test: false, ok: false, system: true };

Deno.test("each test file is assigned to exactly one job, and each static check to exactly one task", () => {
  const files = Array.from({ length: 50 }, (_, n) => `tests/${n % 2 ? "sim" : "a/b"}/${n}_test.ts`);
  const paths = [...files, "tests/before_release/a_test.ts", "tests/a/b/c.ts"];
  const tree = new Map(paths.map((path) => [path, ""]))
    .set("tests/sim/1_test.ts", 'import { slow } from "../support/needs.ts";')
    .set("tests/sim/3_test.ts", 'Deno.test("[system] a", OPTIONS_OF_ANOTHER_FILE, run);');
  for (const selection of [TEST, OK, SYSTEM]) {
    const lists = testJobs(tree, selection).map(({ env }) => env!.TEST_FILES!);
    assertEquals(lists.flatMap((list) => list.split(",")).sort(), files.sort());
    assertEquals(lists.includes("tests/sim/1_test.ts"), selection === SYSTEM);
    assertEquals(lists.includes("tests/sim/3_test.ts"), selection === SYSTEM);
  }
  assertEquals(
    [OK, SYSTEM].flatMap(checkJobs).map(({ name }) => name).sort(),
    Object.keys(SUBTASKS.check).map((name) => `check ${name}`).sort(),
  );
});

Deno.test("adding a test file does not move other test files between jobs", () => {
  const files = Array.from({ length: 90 }, (_, n) => `tests/server/${n}_test.ts`);
  for (const selection of [TEST, OK, SYSTEM]) {
    const placesOf = (paths: readonly string[]) =>
      testJobs(new Map(paths.map((path) => [path, ""])), selection)
        .flatMap(({ name, env }) => env!.TEST_FILES!.split(",").map((path) => `${name}: ${path}`));
    for (const added of [1, 50]) assertArrayIncludes(placesOf(files), placesOf(files.slice(added)));
  }
});

Deno.test("deno task test runs no static checks", () => {
  assertEquals(checkJobs(TEST), []);
});

Deno.test("the ten slowest tests are listed, without their steps", () => {
  const output = [
    ...Array.from({ length: 20 }, (_, n) => `quick ${n} ... ok (${500 + n}ms)`),
    "  a step ... ok (2m0s)",
    "with steps ... ok (2m5s)",
    "a node's run ...'a node's run' has been running for over (1m0s)",
    "'a node's run' has been running for over (2m0s)",
    " ok (2m1s)",
    "wrong ... FAILED (3s)",
    "left out ... ignored (9s)",
  ].join("\n");
  const lines = slowestOf(timingsOf("job", output))!.split("\n").map((line) => line.trim());
  assertEquals(lines.slice(1, 5), [
    "125 s job: with steps",
    "121 s job: a node's run",
    "3 s job: wrong",
    "1 s job: quick 19",
  ]);
  assertEquals([lines.length, slowestOf(timingsOf("job", "Checked 12 files"))], [11, null]);
});

const SAMPLES = new URL("./sample_tests.ts", import.meta.url).href;

/** Runs the sample tests as a job, and returns the last paragraph of the log. */
async function summary(
  selection: typeof TEST,
  requiresInstalled = false,
  TEST_FILES = SAMPLES,
): Promise<string[]> {
  const job = testJobs(new Map([["tests/a_test.ts", ""]]), selection)[0]!;
  let last = "";
  const runner = new Runner({ requiresInstalled, print: (text) => last = text });
  await runner.run([{ ...job, env: { ...job.env, TEST_FILES } }]);
  assertEquals(runner.finish(), last.endsWith(" 0 failed") ? 0 : 1);
  return last.split("\n\n").at(-1)!.split("\n");
}

Deno.test(
  "each test tier runs its own tests and reports the skipped ones with a reason",
  heavy,
  async () => {
    const systemTests = [
      "1 skipped: needs more than Deno, run by deno task test:system",
      "1 skipped: slow, run by deno task test:system",
    ];
    assertEquals(await summary(TEST), [
      "1 skipped: heavy, run by deno task ok",
      ...systemTests,
      "1 passed, 1 failed",
    ]);
    assertEquals(await summary(OK), [...systemTests, "2 passed, 1 failed"]);
    assertEquals((await summary({ ...SYSTEM, test: true })).at(-1), "3 passed, 1 failed");
    assertEquals(await summary(SYSTEM), [
      "2 skipped: no-such-program is not installed",
      "1 passed, 0 failed",
    ]);
  },
);

Deno.test("with requiresInstalled, a test whose external program is missing fails instead of being skipped", async () => {
  assertEquals(await summary(SYSTEM, true), ["1 passed, 2 failed"]);
});

/** Runs Deno in the checkout without the gate's choice of tests, and returns its output. */
async function denoByHand(...args: string[]): Promise<string> {
  const { SKIP_SYSTEM_TESTS: _, SKIP_HEAVY_TESTS: __, ...env } = Deno.env.toObject();
  const options = { args, cwd: CHECKOUT, clearEnv: true, env: { ...env, NO_COLOR: "1" } };
  const { stdout } = await new Deno.Command(Deno.execPath(), options).output();
  return new TextDecoder().decode(stdout);
}

Deno.test(
  "deno test -P skips the system tests, and the task test:only runs them",
  heavy,
  async () => {
    const file = "tests/tools/sample_tests.ts";
    assertEquals(countOf(await denoByHand("test", "-P", "--no-check", file), false).passed, 2);
    assertEquals(countOf(await denoByHand("task", "test:only", file), false).passed, 3);
  },
);

/** Returns the source of a test file that imports the options of tests. */
function withOptions(...lines: readonly string[]): string {
  const url = (name: string) => import.meta.resolve(`../support/${name}.ts`);
  const imports = `import { heavy } from "${url("heavy")}"; import { slow } from "${
    url("needs")
  }";`;
  return [imports, ...lines].join("\n");
}

Deno.test("a heavy or system test that fails is reported at its own file and line", async () => {
  using files = new TemporaryDirectory();
  const source = withOptions(
    'Deno.test("fails", heavy, () => Promise.reject("wrong"));',
    'Deno.test("[system] fails", slow, () => Promise.reject("wrong"));',
  );
  const file = files.write("own_test.js", source);
  const output = await denoByHand("test", "-A", "--no-check", "--env-file=tests/system.env", file);
  assertMatch(output, /^fails => .*own_test\.js:2:/m);
  assertMatch(output, /^\[system\] fails => .*own_test\.js:3:/m);
});

Deno.test(
  "deno test and the task test:only print the place and reason of a skipped test",
  heavy,
  async () => {
    const file = "tests/tools/sample_tests.ts";
    assertStringIncludes(
      await denoByHand("test", "-P", "--no-check", file),
      `Skipping ${file}:11: slow, run by deno task test:system\n`,
    );
    assertStringIncludes(
      await denoByHand("task", "test:only", file),
      `Skipping ${file}:10: no-such-program is not installed\n`,
    );
  },
);

Deno.test(
  "a job fails if a system test lacks the prefix by which its task selects it",
  heavy,
  async () => {
    using files = new TemporaryDirectory();
    const summaryWith = (name: string) => {
      const file = files.write("own_test.js", withOptions(`Deno.test("${name}", slow, () => {});`));
      return summary(TEST, false, pathToFileURL(file).href);
    };
    assertEquals((await summaryWith("[system] a")).at(-1), "0 passed, 0 failed");
    assertEquals((await summaryWith("a")).at(-1), "0 passed, 1 failed");
  },
);

Deno.test(
  "deno test -P enables Deno KV, and runs tests/before_release and tests/runtime only when they are named",
  heavy,
  async () => {
    using copy = new TemporaryDirectory();
    copy.write("deno.json", JSON.stringify({ test: project.test, unstable: project.unstable }));
    for (const folder of ["core", "before_release", "runtime"]) {
      Deno.mkdirSync(`${copy.path}/tests/${folder}`, { recursive: true });
      copy.write(
        `tests/${folder}/a_test.js`,
        `Deno.test("${folder}", () => void new Deno.KvU64(1n));`,
      );
    }
    const passed = async (...paths: string[]) => {
      const { stdout } = await run(Deno.execPath(), ["test", "-P", ...paths], { cwd: copy.path });
      return Array.from(stdout.matchAll(/^(\w+) \.\.\. ok/gm), ([, name]) => name);
    };
    assertEquals(await passed(), ["core"]);
    assertEquals(await passed("tests/before_release", "tests/runtime"), [
      "before_release",
      "runtime",
    ]);
  },
);

Deno.test("a warning of the linter fails its check", async () => {
  using files = new TemporaryDirectory();
  const lint = (source: string) => {
    const args = [...SUBTASKS.check.lint[1].split(" "), "--no-config", files.write("a.ts", source)];
    return run(Deno.execPath(), args, { cwd: CHECKOUT });
  };
  assertEquals((await lint("export const a = 1;")).code, 0);
  const { code, stderr } = await lint("export const a;");
  assertStringIncludes(stderr, "warn: SyntaxError");
  assertEquals(code, 1);
});

Deno.test(
  "[system] CI tries an installation three times, and then fails",
  needs("bash"),
  async () => {
    const script = read(".ci/run");
    const definition = script.slice(
      script.indexOf("attempt() {"),
      script.indexOf("\n# The two sources"),
    );
    const endAfter = async (failures: number) => {
      using directory = new TemporaryDirectory();
      const { code, stdout } = await run("bash", [
        "-euc",
        `${definition}
      sleep() { :; }
      flaky() { echo >>calls; [ "$(wc -l <calls)" -gt ${failures} ]; }
      attempt flaky
      echo installed`,
      ], { cwd: directory.path });
      return [code, stdout.trimEnd().split("\n").at(-1)];
    };
    assertEquals(await endAfter(2), [0, "installed"]);
    assertEquals(await endAfter(3), [1, "0 passed, 1 failed"]);
  },
);

Deno.test("no task limits --allow-run, which Deno refuses while LD_LIBRARY_PATH is set", () => {
  assertEquals(JSON.stringify([project.tasks, SUBTASKS]).match(/--allow-run=\S+/g), null);
});

Deno.test("each task alias in deno.json refers to an existing subtask", () => {
  const subtasks: Record<string, object> = SUBTASKS;
  const aliases = [...JSON.stringify(project.tasks).matchAll(/task -q (\w+) ([\w-]+)/g)];
  assertEquals(aliases.filter(([, task, name]) => !(name! in subtasks[task!]!)), []);
});

Deno.test("tests of Deno runtime bugs run on the pinned version on Linux, and on other versions only in strict mode", () => {
  const runs = (version: string, isStrict: boolean, os = "linux") =>
    whyNoRuntimeTests(version, { isStrict, os }) === null;
  assertEquals(runs(DENO_PINNED, false, "darwin"), false);
  assertEquals(
    [runs(DENO_PINNED, false), runs("9.0.0", false), runs("9.0.0", true)],
    [true, false, true],
  );
});

Deno.test("the docs and the CI script all run npx with the pinned Deno version", () => {
  for (
    const path of [
      "README.md",
      "CONTRIBUTING.md",
      "docs/index.md",
      "docs/installation.md",
      ".ci/run",
    ]
  ) {
    const names = read(path).matchAll(/npx (?:--yes )?(deno[@\d.]*)/g).map(([, name]) => name);
    assertEquals(new Set(names), new Set([`deno@${DENO_PINNED}`]), path);
  }
});

Deno.test("a test job reaches localhost servers even if HTTP_PROXY is set", async () => {
  const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
  await using proxy = Deno.serve(options, () => new Response(null, { status: 502 }));
  await using server = Deno.serve(options, () => new Response());
  const script = `Deno.exit((await fetch("http://127.0.0.1:${server.addr.port}")).ok ? 0 : 1)`;
  const env = { HTTP_PROXY: `http://127.0.0.1:${proxy.addr.port}` };
  const runner = new Runner({ requiresInstalled: false, print() {} });
  await runner.run([{ name: "fetch", args: ["eval", "--no-config", script], env }]);
  assertEquals(runner.finish(), 0);
});

Deno.test("[system] Git checks out LF even with core.autocrlf", needs("git"), async () => {
  using clone = new TemporaryDirectory();
  clone.write(".gitattributes", read(".gitattributes"));
  clone.write("a.ts", "1;\n");
  for (const line of ["init", "add .", "checkout-index --prefix=copy_ a.ts"]) {
    await run("git", ["-c", "core.autocrlf=true", ...line.split(" ")], { cwd: clone.path });
  }
  assertEquals(Deno.readTextFileSync(`${clone.path}/copy_a.ts`), "1;\n");
});

Deno.test(
  "[system] Git and Docker ignore the keys, tokens and backups that the documented commands create",
  needs("git"),
  async () => {
    using clone = new TemporaryDirectory();
    clone.write(".gitignore", read(".gitignore"));
    await run("git", ["init"], { cwd: clone.path });
    const paths = ["pki/ca.key", "next/ca.key", "shop.token", "monday.backup.gz"];
    const { stdout } = await run("git", ["check-ignore", ...paths], { cwd: clone.path });
    assertEquals(stdout.trim().split("\n"), paths);
    assertArrayIncludes(read(".dockerignore").split("\n"), [
      "pki",
      "next",
      "*.token",
      "*.backup.gz",
    ]);
  },
);
