// The ways to install RaftKV. docs/installation.md shows the usual ones.

import { V8_FLAGS } from "../../../../cli/program.ts";
import project from "../../../../deno.json" with { type: "json" };
import { CLIENT, DENO_KV, EMBEDDED } from "./programs.ts";

/** One way. `$REPO` is a checkout in which the bundle and the packages for npm are built. */
export interface Way {
  readonly name: string;
  /** Lines of a shell. The last starts a cluster, or runs the program. */
  readonly lines: readonly string[];
  /** The text of `main.mjs`. */
  readonly program?: string;
}

const packed = (name: string) => `$REPO/dist/npm/raftkv-${name}-${project.version}.tgz`;
const CLONE = 'git clone "file://$REPO" raftkv';

/** The line that installs the command line by npm. */
export const NPM_CLI: string = `npm install -g "${packed("cli")}"`;
/** The line that installs the client by npm. */
export const NPM_CLIENT: string = `npm install "${packed("client")}"`;

/** All ways that need neither Deno's server nor a container engine. */
export const WAYS: readonly Way[] = [
  { name: "clone, Deno", lines: [`${CLONE} && cd raftkv`, "deno task cluster"] },
  { name: "clone, Node", lines: [`${CLONE} && cd raftkv`, "npx --yes deno@2.9.9 task cluster"] },
  {
    name: "command from a clone",
    lines: [`${CLONE} && cd raftkv`, "deno task install", "raftkv cluster"],
  },
  {
    name: "git URL, command",
    lines: ['npm install -g --install-links --allow-git=all "git+file://$REPO"', "raftkv cluster"],
  },
  { name: "git URL, npx", lines: ['npx --yes --allow-git=all "git+file://$REPO" cluster'] },
  { name: "one file", lines: ['cp "$REPO/dist/raftkv.js" .', "deno run -A raftkv.js cluster"] },
  { name: "npm, command", lines: [NPM_CLI, "raftkv cluster"] },
  { name: "npx", lines: [`npx --yes "file:${packed("cli")}" cluster`] },
  { name: "npm, client", lines: [NPM_CLIENT, "node main.mjs"], program: CLIENT },
  {
    name: "npm, Deno KV",
    lines: [`${NPM_CLIENT} "${packed("denokv")}"`, "node main.mjs"],
    program: DENO_KV,
  },
  { name: "linked clone", lines: ['deno link "$REPO"', "deno run -A main.mjs"], program: EMBEDDED },
  {
    name: "JSR, installed command",
    lines: [
      `deno install -g -A -n raftkv --v8-flags=${V8_FLAGS} jsr:@raftkv/cli/main`,
      "raftkv cluster",
    ],
  },
  { name: "JSR, command", lines: ["deno run -A jsr:@raftkv/cli/main cluster"] },
  {
    name: "JSR, client",
    lines: ["deno add jsr:@raftkv/client", "deno run -A main.mjs"],
    program: CLIENT,
  },
  {
    name: "JSR, embedded",
    lines: ["deno add jsr:@raftkv/raftkv", "deno run -A main.mjs"],
    program: EMBEDDED,
  },
];
