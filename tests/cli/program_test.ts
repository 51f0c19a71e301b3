import { assertEquals, assertMatch } from "@std/assert";
import { join } from "node:path";
import { denoPermissionFlagsForNode } from "../../cli/program.ts";
import { IS_WINDOWS } from "../support/windows.ts";

const grantsFor = (dataDir: string) =>
  denoPermissionFlagsForNode(dataDir).filter((flag) => /^--allow-(?:read|write)=/.test(flag));

Deno.test("denoPermissionFlagsForNode grants read and write access to the data directory, or to the parents needed to create it", async () => {
  const directory = await Deno.realPath(await Deno.makeTempDir());
  try {
    assertEquals(grantsFor(directory), [`--allow-read=${directory}`, `--allow-write=${directory}`]);
    assertEquals(grantsFor(`${directory}/a/b`), [
      `--allow-read=${directory}`,
      `--allow-write=${join(directory, "a")}`,
    ]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("denoPermissionFlagsForNode does not throw for a data directory path that cannot be inspected", async () => {
  const file = await Deno.realPath(await Deno.makeTempFile());
  try {
    const dataDir = join(file, "data");
    // Windows reports such a path as missing.
    const read = IS_WINDOWS ? file : dataDir;
    assertEquals(grantsFor(dataDir), [`--allow-read=${read}`, `--allow-write=${dataDir}`]);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("a node gets default V8 flags unless DENO_V8_FLAGS is set", async () => {
  const program = new URL("../../cli/program.ts", import.meta.url).href;
  const code = `import { nodeCommandLine } from "${program}";
    console.log(nodeCommandLine("main.ts", { dataDir: "data", args: [] }).args.join(" "));`;
  const { DENO_V8_FLAGS: _, ...others } = Deno.env.toObject();
  const argumentsWith = async (chosen: Record<string, string>) => {
    const options = { args: ["eval", code], clearEnv: true, env: { ...others, ...chosen } };
    const { stdout } = await new Deno.Command(Deno.execPath(), options).output();
    return new TextDecoder().decode(stdout);
  };
  assertMatch(
    await argumentsWith({}),
    /^run .*--v8-flags=--max-semi-space-size=8,--heap-growing-percent=50 .*main\.ts\n$/,
  );
  const chosen = await argumentsWith({ DENO_V8_FLAGS: "--max-semi-space-size=16" });
  assertMatch(chosen, /^run .*main\.ts\n$/);
  assertEquals(chosen.includes("v8-flags"), false);
});

Deno.test("denoPermissionFlagsForNode also grants write access to the backup directory", () => {
  const [data, backups] = [Deno.cwd(), import.meta.dirname!];
  const flag = denoPermissionFlagsForNode(data, backups).find((each) =>
    each.startsWith("--allow-write")
  );
  assertEquals(flag, `--allow-write=${data},${backups}`);
});
