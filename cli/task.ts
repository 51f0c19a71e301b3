// The program `raftkv` as the tasks of the repository run it. `deno task` starts it in the project's
// folder, so it returns to the user's. The installed command must not: in a script of npm or a task of
// another project, `INIT_CWD` is set too, and paths are meant for that project.

import { run } from "./run.ts";
import { systemContext } from "./system.ts";

const projectDirectory = Deno.cwd();
Deno.chdir(Deno.env.get("INIT_CWD") ?? projectDirectory);
Deno.env.set("PWD", Deno.cwd());
// A task that `raftkv lock` runs would inherit it, wherever that task is called.
Deno.env.delete("INIT_CWD");

const context = systemContext(import.meta.resolve("./main.ts"));
const exitCode = await run(
  Deno.cwd() === projectDirectory ? context : { ...context, projectDirectory },
);
await context.exit(exitCode);
