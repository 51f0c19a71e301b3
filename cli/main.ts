/**
 * The program `raftkv`.
 *
 * @module
 */

import { run } from "./run.ts";
import { systemContext } from "./system.ts";

const context = systemContext(import.meta.url);
await context.exit(await run(context));
