// Ends the command line after SIGKILL has ended its launcher, which cannot pass that signal on.

import { onOrphaned } from "./orphaned.ts";

const EXIT_KILLED = 137;

onOrphaned(() => Deno.exit(EXIT_KILLED));
