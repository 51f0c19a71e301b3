// Switches the checkout from the stand-ins in tools/links/ to the standard library from JSR: `deno task
// build real-std`. All other packages keep their locked versions.

import { join } from "node:path";
import project from "../deno.json" with { type: "json" };
import { ROOT, step } from "./build_step.ts";

// `deno install` would pass over a package that it cannot find.
const probe = [
  "deno",
  "cache",
  "--no-config",
  "--no-lock",
  `${project.imports["@std/cli"]}/parse-args`,
];
await step(probe);
Deno.writeTextFileSync(join(ROOT, "deno.json"), JSON.stringify({ ...project, links: undefined }));
await step(["deno", "fmt", "deno.json"]);
await step(["deno", "install", "--frozen=false"]);
console.log("This checkout now uses @std from JSR. Do not commit deno.json and deno.lock");
