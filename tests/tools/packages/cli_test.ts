// The command line for users who have Deno and no checkout.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { V8_FLAGS } from "../../../cli/program.ts";
import { writeBundle } from "../../../tools/bundle/main.ts";
import * as bundler from "../../../tools/bundle/bundler.ts";
import { withoutLayout } from "../../../tools/bundle/fast_start.ts";
import { readModule } from "../../../tools/page/page_module.ts";
import { describeMissingRuntime } from "../../../tools/compile/missing_runtime.ts";
import { CLIENT, EMBEDDED } from "../../support/harness/install/programs.ts";
import { LocalJsr } from "../../support/harness/install/local_jsr.ts";
import { Shell } from "../../support/harness/install/shell.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { copyCheckout } from "../../../tools/release/copy.ts";
import { BEFORE_RELEASE, needs } from "../../support/needs.ts";

const ROOT = new URL("../../../", import.meta.url);

Deno.test(
  "[system] packages published to a local JSR registry work as CLI, embedded node and client",
  needs("sh", "tar"),
  async () => {
    await using jsr = new LocalJsr();
    jsr.addLinks();
    await releaseInTwoAttempts(jsr);
    const home = await Deno.makeTempDir({ prefix: "raftkv_home_" });
    try {
      // The cache holds only packages from npm.
      await Deno.mkdir(`${home}/cache`);
      await Deno.symlink(npmCache(), `${home}/cache/npm`);
      const env = { JSR_URL: jsr.url, DENO_DIR: `${home}/cache`, DENO_INSTALL_ROOT: home };
      const shell = new Shell(home, env);
      const { version } = JSON.parse(await Deno.readTextFile(new URL("cli/deno.json", ROOT)));
      for (const name of jsr.published) {
        const { manifest } = await (await fetch(`${jsr.url}@raftkv/${name}/${version}_meta.json`))
          .json();
        const packages = Object.keys(manifest).filter((path) => path.endsWith("/deno.json"));
        assertEquals(packages, ["/deno.json"], `${name} contains another package`);
        const license = await (await fetch(`${jsr.url}@raftkv/${name}/${version}/LICENSE`)).text();
        assertEquals(license, await Deno.readTextFile(new URL("LICENSE", ROOT)), name);
        const readme = await (await fetch(`${jsr.url}@raftkv/${name}/${version}/README.md`)).text();
        assert(readme.startsWith(`# @raftkv/${name}\n`), `${name} has no README of its own`);
        assert(!readme.includes("not published"), name);
      }

      assertEquals((await shell.run("deno run -A jsr:@raftkv/cli version"))[0], 1);
      await new Shell(home, { ...env, NPM_CONFIG_MIN_RELEASE_AGE: "0" })
        .useCluster("deno run -qA jsr:@raftkv/cli");
      // Only there can a program read the flags of Deno.
      if (Deno.build.os === "linux") {
        await shell.useCluster("deno run -qA --minimum-dependency-age=0 jsr:@raftkv/cli");
      }
      jsr.passDay();

      for (const name of ["jsr:@raftkv/cli", "jsr:@raftkv/cli/main"]) {
        const said = await shell.run(`deno run --quiet -A ${name} version`);
        assertEquals(said, [0, `raftkv ${version}\n`]);
      }
      const [code, said] = await shell.run(
        `deno install -g -A -n raftkv jsr:@raftkv/cli/main --v8-flags=${V8_FLAGS}`,
      );
      assertEquals(code, 0, said);
      const script = await Deno.readTextFile(`${home}/bin/raftkv`);
      assert(script.split("jsr:")[0]?.includes(V8_FLAGS), script);

      await Deno.writeTextFile(`${home}/main.ts`, EMBEDDED);
      assertEquals((await shell.run("deno add jsr:@raftkv/raftkv"))[0], 0);
      assertEquals(await shell.run("deno run --quiet -A main.ts"), [0, "b\n"]);
      const { specifiers } = JSON.parse(await Deno.readTextFile(`${home}/deno.lock`));
      const members = Object.keys(specifiers).filter((name) => /@raftkv\/(?!raftkv)/.test(name));
      assert(
        members.length > 4 && members.every((name) => name.endsWith(`@${version}`)),
        `${members}`,
      );

      await Deno.writeTextFile(`${home}/client.ts`, CLIENT);
      assertEquals((await shell.run("deno add jsr:@raftkv/client"))[0], 0);
      const locked = await Deno.readTextFile(`${home}/deno.lock`);
      await shell.useCluster("bin/raftkv", async (url) => {
        if (Deno.build.os === "linux") {
          assertEquals(await Deno.readTextFile(`${home}/deno.lock`), locked);
        }
        assertEquals(await shell.run(`deno run --quiet -A client.ts ${url}`), [0, "b\n"]);
      });
    } finally {
      await Deno.remove(home, { recursive: true });
    }
  },
);

Deno.test(
  "[system] the builds of a release take @std from JSR",
  needs("sh", "tar", BEFORE_RELEASE),
  async () => {
    await using jsr = new LocalJsr();
    using copy = new TemporaryDirectory();
    copyCheckout(copy.path, { hasHistory: false });
    const shell = new Shell(copy.path, { JSR_URL: jsr.url });
    const read = (name: string) => Deno.readTextFileSync(`${copy.path}/${name}`);
    const config = read("deno.json");
    await using empty = new LocalJsr();
    const [codeWithoutStd] = await shell.run(`env JSR_URL=${empty.url} deno task build real-std`);
    assertEquals([codeWithoutStd, read("deno.json")], [1, config]);
    jsr.addLinks();
    const [code, said] = await shell.run(
      "sh -c 'deno task build real-std && deno task build bundle'",
    );
    assertEquals(code, 0, said);
    assertStringIncludes(read("dist/raftkv.js"), `${jsr.url}@std/fs/`);
  },
);

Deno.test(
  "[system] the bundle has licence notices, and starts a cluster from any folder",
  needs("sh"),
  async () => {
    const root = await Deno.makeTempDir({ prefix: "raftkv_bundle_" });
    try {
      const folder = `${root}/50% of it, #1`;
      await Deno.mkdir(folder);
      const bundle = `${folder}/raftkv.js`;
      await writeBundle(bundle);
      await assertNotices(folder);
      await assertLoadsOnDemand(bundle);
      const complaint = "https://deno.example/release/v2/denort-x.zip";
      const advice = describeMissingRuntime(complaint, { denoDir: "", bundle }) ?? "";
      await new Shell(folder).useCluster(advice.split("\n").at(-1)?.trim() ?? "");
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  },
);

Deno.test(
  "[system] stripping the bundle's indentation and comments does not change its minified output",
  needs(BEFORE_RELEASE),
  async () => {
    using files = new TemporaryDirectory();
    const script = (await bundler.bundle(["cli/main.ts"])).scripts["main.js"]!;
    const minified = async (text: string) => {
      const args = ["bundle", "--quiet", "--no-config", "--minify", files.write("main.js", text)];
      // A licence comment stays, with its indentation.
      return (await runOrThrow(Deno.execPath(), args)).replace(/^ +\*/gm, "*");
    };
    assert(await minified(script) === await minified(withoutLayout(script)));
  },
);

/** A short command is precompiled and loads no module of Node, and the commands that need some get them. */
async function assertLoadsOnDemand(bundle: string): Promise<void> {
  const text = await Deno.readTextFile(bundle);
  assertEquals(text.match(/^import .*|[^\0-\x7f]/m)?.[0], undefined);
  const isPrecompiled = (path: string) =>
    text.split(`// ${path}\n`).at(-1)!.match(/__esm\((\(?)/)![1] === "(";
  const paths = ["client/request/attempts.ts", "cli/commands/get.ts", "cli/commands/serve.ts"];
  assertEquals(paths.map(isPrecompiled), [true, true, false]);
  await using site = new InProcessCluster();
  const { url } = await site.start();
  const spy = site.path("spy.js");
  await Deno.writeTextFile(spy, "process.getBuiltinModule = (name) => { throw new Error(name); };");
  const run = async (flags: readonly string[], line: readonly string[]) => {
    const args = ["run", "-qA", "--no-config", ...flags, bundle, ...line];
    await runOrThrow(Deno.execPath(), args, { env: { RAFTKV_ENDPOINTS: url } });
  };
  for (const line of [["put", "a", "b"], ["get", "a"]]) await run(["--preload", spy], line);
  await run([], ["certs", site.path("pki"), "--client", "a"]);
  await run([], ["snapshot", "save", site.path("a.backup")]);
  await run([], ["snapshot", "inspect", site.path("a.backup")]);
  await run([], ["export", "--deno-kv", site.path("a.sqlite")]);
}

/** The bundle and the file beside it have the licences of its packages, and no path of the cache. */
async function assertNotices(folder: string): Promise<void> {
  const ofPage = (await readModule("playground"))["licenses.txt"]?.split("\n") ?? [];
  const holders = ["Yusuke Wada", "Colin McDonnell", "the Deno authors", "Federico Romero"];
  for (const name of ["raftkv.js", "licenses.txt"]) {
    const text = await Deno.readTextFile(`${folder}/${name}`);
    for (const line of [...holders, "Apache License", ...ofPage]) {
      // The script is in ASCII.
      assert(text.includes(name === "raftkv.js" ? line.replaceAll(/[“”]/g, '"') : line), line);
    }
    assertEquals(text.match(/\/npm\/.*/)?.[0], undefined);
  }
}

/** A release is dry by default, continues where it broke off, and uploads no package twice. */
async function releaseInTwoAttempts(jsr: LocalJsr): Promise<void> {
  async function expect(flags: string, [code, text]: readonly [number, string]): Promise<void> {
    // `deno task check packages` makes the checks.
    const [found, said] = await jsr.release(`--no-check ${flags}`);
    assertEquals(found, code, said);
    assertStringIncludes(said, text);
  }
  await expect("", [0, "Would publish @raftkv/raftkv@"]);
  assertEquals(jsr.published, []);
  jsr.refused = "client";
  await expect("--publish", [1, "Continue with --publish --resume"]);
  jsr.refused = null;
  await expect("--publish", [1, "Found @raftkv/core@"]);
  await expect("--publish --resume", [0, "Published @raftkv/raftkv@"]);
  await expect("--publish --resume", [0, "Skipping @raftkv/core@"]);
  assertEquals(jsr.published, [...new Set(jsr.published)]);
}

function npmCache(): string {
  const { stdout } = new Deno.Command(Deno.execPath(), { args: ["info", "--json"] }).outputSync();
  return JSON.parse(new TextDecoder().decode(stdout)).npmCache;
}
