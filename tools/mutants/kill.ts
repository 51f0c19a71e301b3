// Puts a mutant in, runs the test that must find it, and reports the result.

import type { Copy, Outcome } from "./copy.ts";
import type { Find, SearchOptions } from "./find_violation.ts";
import { editsOf, type Killer, type Mutant } from "./mutant.ts";

/** Result of a mutant. `wrong`: something was found, but not what must be. */
export interface MutantResult {
  readonly mutant: Mutant;
  readonly kind: "killed" | "alive" | "wrong";
  /** The rule, or the test, that named it; else what happened instead. */
  readonly by: string;
  /** Seeds, or events, that it took; null for a test. */
  readonly after: number | null;
  readonly seconds: number;
}

/** Copy of the repository into which a mutant is put. */
export type Workspace = Pick<Copy, "misfit" | "with" | "deno">;

type Finding = Pick<MutantResult, "kind" | "by" | "after">;

/** Longest time that anything may take: an endless loop finds no bug. */
const LIMIT_MS = 300_000;

/** Kills a mutant, or fails to. */
export async function kill(mutant: Mutant, copy: Workspace): Promise<MutantResult> {
  const startMs = performance.now();
  const misfit = await copy.misfit(editsOf(mutant));
  if (misfit !== null) {
    return { mutant, kind: "wrong", by: `it does not fit: ${misfit}`, after: null, seconds: 0 };
  }
  const result = mutant.killer.harness === "test"
    ? await killByTest(mutant, copy)
    : await killBySearch({ mutant, options: mutant.killer }, copy);
  return { mutant, ...result, seconds: (performance.now() - startMs) / 1_000 };
}

async function killBySearch(
  { options, mutant }: { readonly mutant: Mutant; readonly options: SearchOptions },
  copy: Workspace,
): Promise<Finding> {
  const found = await copy.with(editsOf(mutant), () => send(options, copy));
  if (found === null) return { kind: "alive", by: "nothing", after: null };
  if (typeof found === "string") return { kind: "wrong", by: found, after: null };
  const { after, rule } = found;
  if (!options.rules.some((name) => isNamed(rule, name))) {
    return { kind: "wrong", by: rule, after };
  }
  // The same search must find nothing in sound code, or the rule is what is wrong.
  const sound = await send(
    options.harness === "explore"
      ? { ...options, depth: after }
      : { ...options, from: after, seeds: 1 },
    copy,
  );
  if (sound === null) return { kind: "killed", by: rule, after };
  const by = `in sound code: ${typeof sound === "string" ? sound : sound.rule}`;
  return { kind: "wrong", by, after };
}

/** Whether a rule is the one of this name: "I2" is not "I24". */
function isNamed(rule: string, name: string): boolean {
  return rule === name || (rule.startsWith(name) && /^\W/.test(rule.slice(name.length)));
}

/** Result of a search; a text if it was ended before. */
async function send(options: SearchOptions, copy: Workspace): Promise<Find | string | null> {
  const flags = ["--quiet", "--no-prompt", "--no-check", "--allow-read", "--allow-env=WS_*"];
  const args = ["run", ...flags, "tools/mutants/find_violation.ts", JSON.stringify(options)];
  const outcome = await copy.deno(args, LIMIT_MS);
  if (outcome.isLate) return "it took too long";
  const line = outcome.output.trim().split("\n").at(-1) ?? "";
  return outcome.success ? JSON.parse(line) as Find | null : `it crashed: ${firstLine(outcome)}`;
}

async function killByTest(mutant: Mutant, copy: Workspace): Promise<Finding> {
  const { killer } = mutant;
  if (killer.harness !== "test") throw new TypeError("Cannot run a test: The killer is none");
  const by = `${killer.file}: ${killer.name}`;
  if (!await passesInSoundCode(killer, copy)) {
    return { kind: "wrong", by: `fails in sound code: ${by}`, after: null };
  }
  const outcome = await copy.with(editsOf(mutant), () => runTest(killer, copy));
  if (outcome.isLate) return { kind: "wrong", by: "it took too long", after: null };
  if (outcome.success) return { kind: "alive", by: "nothing", after: null };
  // A file that does not even load would be found by anything. After a minute, Deno puts a
  // notice between the name of a test and its result.
  const hasRun = / \.\.\. FAILED|FAILED \(\d/.test(outcome.output);
  return hasRun
    ? { kind: "killed", by, after: null }
    : { kind: "wrong", by: `it did not run: ${firstLine(outcome)}`, after: null };
}

/** Tests that many mutants share need not be seen to pass for each of them. */
const SOUND = new Map<string, Promise<Outcome>>();

async function passesInSoundCode(
  killer: Extract<Killer, { harness: "test" }>,
  copy: Workspace,
): Promise<boolean> {
  const key = `${killer.file}: ${killer.name}`;
  const known = SOUND.get(key) ?? runTest(killer, copy);
  SOUND.set(key, known);
  return (await known).success;
}

function runTest(
  { file, name }: Extract<Killer, { harness: "test" }>,
  copy: Workspace,
): Promise<Outcome> {
  const flags = ["--quiet", "--no-prompt", "--no-check", "--allow-all", "--filter", name];
  return copy.deno(["test", "--env-file=tests/system.env", ...flags, `tests/${file}`], LIMIT_MS);
}

function firstLine({ output }: Outcome): string {
  return output.split("\n").find((line) => line.includes("rror")) ?? output.slice(0, 200);
}
