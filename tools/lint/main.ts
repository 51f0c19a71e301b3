// Runs `deno lint`, and fails for a warning too. Deno only prints those, such as a syntax error
// from which its parser has recovered.

import { run } from "../run.ts";

const { code, stdout, stderr } = await run(Deno.execPath(), ["lint", ...Deno.args]);
const output = stdout + stderr;
if (code !== 0 || /^warn/im.test(output)) {
  console.error(output);
  Deno.exit(1);
}
