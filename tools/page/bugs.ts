// Puts the bugs of the playground into a copy of the core, each behind a switch.

import { BUGS } from "../../web/playground/scenarios/bugs.ts";
import { FAMILIES } from "../mutants/families.ts";
import type { Edit } from "../mutants/mutant.ts";
import { functionsOf } from "./source_function.ts";

/** The edit of the source that makes each bug, with the name of the bug. */
export const BUG_EDITS: readonly (Edit & { readonly name: string })[] = [...BUGS].map(
  ([name, bug]) => {
    const mutant = Object.values(FAMILIES).flatMap(({ mutants }) => mutants).find((each) =>
      each.bug === bug.mutant
    );
    if (mutant !== undefined && mutant.also === undefined) return { ...mutant, name };
    throw new Error(`Cannot build the bug ${name}: No mutant of one edit is "${bug.mutant}"`);
  },
);

/**
 * Rewrites the core below `root`. Each function that a bug changes gets a changed copy, and calls it
 * while the switch names the bug.
 */
export async function addBugs(root: string): Promise<void> {
  for (const [file, edits] of Map.groupBy(BUG_EDITS, (edit) => edit.file)) {
    let source = await Deno.readTextFile(`${root}/${file}`);
    const functions = functionsOf(source);
    for (const [at, { name, anchor, replacement }] of edits.entries()) {
      const original = functions.find(({ code }) => code.includes(anchor));
      if (original === undefined) {
        throw new Error(`Cannot build the bug ${name}: No function of ${file} has "${anchor}"`);
      }
      const copy = `${original.name}WithBug${at}`;
      const [signature] = /^.*?\): [^\n]* \{\n/s.exec(original.code)!;
      const guard = `if (bugSwitch.name === "${name}") return ${copy}(...arguments);\n`;
      source = source.replace(signature, () => signature + guard) +
        `${original.code.replace(original.name, copy).replace(anchor, () => replacement)}\n`;
    }
    const up = "../".repeat(file.split("/").length - 1);
    const head = `import { bugSwitch } from "${up}web/playground/run/bug_switch.ts";\n`;
    await Deno.writeTextFile(`${root}/${file}`, head + source);
  }
}
