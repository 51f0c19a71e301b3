// Builds the command line as one file: `deno task build bundle`.

import { dirname, join } from "node:path";
import { ROOT } from "../build_step.ts";
import { bundle } from "./bundler.ts";
import { asAscii, withLazyBuiltins, withoutLayout } from "./fast_start.ts";
import { joinNotices, NOTICES } from "./notices.ts";
import { withPrecompiledStart } from "./precompile.ts";
import { readModule } from "../page/page_module.ts";

/** The file that the task writes. */
export const BUNDLE: string = join(ROOT, "dist/raftkv.js");

/** Writes the command line into a file that ends with its notices, and the notices beside it. */
export async function writeBundle(path: string): Promise<void> {
  const program = await bundle(["cli/main.ts"]);
  const pages = await Promise.all(["dashboard", "playground"].map(readModule));
  const notices = joinNotices([program.notices, ...pages.flatMap((page) => page[NOTICES] ?? [])]);
  Deno.mkdirSync(dirname(path), { recursive: true });
  const comment = notices.replaceAll(/^(?=.)/gm, "// ").replaceAll(/[“”]/g, '"');
  const script = withoutLayout(withPrecompiledStart(withLazyBuiltins(program.scripts["main.js"]!)));
  Deno.writeTextFileSync(path, asAscii(script + comment));
  Deno.writeTextFileSync(join(dirname(path), NOTICES), notices);
}

if (import.meta.main) await writeBundle(BUNDLE);
