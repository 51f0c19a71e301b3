// The image of the Dockerfile, built by following its instructions without a container engine.

import { cpSync } from "node:fs";
import { join, relative } from "node:path";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { type Instruction, parseDockerfile, type Stage } from "./dockerfile.ts";

/** The files and settings from which a container starts. */
export interface Image {
  /** The directory that is the root of its containers. */
  readonly root: string;
  /** `UID:GID` of its processes. */
  readonly user: string;
  readonly env: Readonly<Record<string, string>>;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly healthcheck: readonly string[];
}

/** Builds the image below a directory. Needs root, for the owners of files. */
export async function buildImage(directory: string): Promise<Image> {
  const stages = new Map<string, Built>();
  let last: Built | undefined;
  const parsed = parseDockerfile(Deno.readTextFileSync(`${CHECKOUT}Dockerfile`));
  for (const stage of parsed) {
    const root = join(directory, `stage${stages.size}`);
    Deno.mkdirSync(root);
    const isLast = stage === parsed.at(-1);
    if (isLast) makeMountPoints(root);
    last = await build(stage, { root, stages, run: isLast ? runInside : runOutside });
    stages.set(stage.name, last);
  }
  if (last === undefined) throw new Error("The Dockerfile has no stage");
  return last;
}

/**
 * Directories mounted into containers: the files of `denoland/deno`, and those that an engine
 * provides.
 */
const MOUNTED: readonly string[] = ["bin", "etc", "lib", "lib64", "proc"];

function makeMountPoints(root: string): void {
  for (const path of MOUNTED) Deno.mkdirSync(join(root, path));
  Deno.writeTextFileSync(join(root, "bin/deno"), "");
}

/** Returns the lines of `sh` that complete the root of an image, for a mount namespace of their own. */
export function baseMountsOf(root: string): string {
  return `
    mount --bind "${Deno.execPath()}" "${root}/bin/deno"
    for libraries in /lib /lib64; do
      if [ -d $libraries ]; then mount --bind $libraries "${root}$libraries"; fi
    done
    mount -t proc proc "${root}/proc"`;
}

/**
 * The result of a stage. It has only the stage's own files: those of its base image are mounted
 * later.
 */
type Built = { -readonly [Key in keyof Image]: Image[Key] } & { workingDirectory: string };

interface Surroundings {
  readonly root: string;
  readonly stages: ReadonlyMap<string, Built>;
  /** Runs Deno for a `RUN`. */
  readonly run: (args: readonly string[], built: Built) => Promise<unknown>;
}

async function build(stage: Stage, { root, stages, run }: Surroundings): Promise<Built> {
  const built = { ...stages.get(stage.base) ?? denoImage(stage.base), root };
  for (const instruction of stage.instructions) await follow(instruction, { built, stages, run });
  return built;
}

/** Returns the relevant settings of `denoland/deno:distroless`. */
function denoImage(name: string): Built {
  if (!/^denoland\/deno:distroless-\d+\.\d+\.\d+$/.test(name)) {
    throw new Error(`The tests know nothing of the image ${name}`);
  }
  const env = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
  const [entrypoint, command, healthcheck] = [["/tini", "--", "/bin/deno"], ["eval"], []];
  return { root: "", user: "0:0", env, entrypoint, command, healthcheck, workingDirectory: "/" };
}

async function follow(
  { keyword, flags, words }: Instruction,
  { built, stages, run }: Omit<Surroundings, "root"> & { readonly built: Built },
): Promise<void> {
  switch (keyword) {
    case "WORKDIR":
      built.workingDirectory = words[0] ?? "/";
      Deno.mkdirSync(join(built.root, built.workingDirectory), { recursive: true });
      return;
    case "COPY": {
      const [from = "", to = ""] = words;
      const source = flags.get("from");
      const target = join(built.root, to.startsWith("/") ? to : join(built.workingDirectory, to));
      if (source === undefined) copyContext(join(CHECKOUT, from), target);
      else cpSync(join(stages.get(source)?.root ?? "", from), target, { recursive: true });
      const owner = flags.get("chown");
      if (owner !== undefined) changeOwner(target, owner);
      return;
    }
    case "RUN":
      // The image has no other program, and no shell.
      if (words[0] !== "deno") throw new Error(`The image has no program ${words[0]}`);
      await run(words.slice(1), built);
      return;
    case "ENV":
      built.env = { ...built.env, ...Object.fromEntries(words.map(assignmentIn)) };
      return;
    case "LABEL":
      return;
    case "USER":
      built.user = words[0] ?? "";
      return;
    case "ENTRYPOINT":
      built.entrypoint = words;
      built.command = [];
      return;
    case "CMD":
      built.command = words;
      return;
    case "HEALTHCHECK":
      built.healthcheck = words;
      return;
    default:
      throw new Error(`The tests cannot follow ${keyword}`);
  }
}

/** Copies the build context: the checkout without the files that `.dockerignore` names. */
export function copyContext(source: string, target: string): void {
  const ignored = new Set(Deno.readTextFileSync(`${CHECKOUT}.dockerignore`).trim().split("\n"));
  cpSync(source, target, {
    recursive: true,
    filter: (path) => !ignored.has(relative(CHECKOUT, path)),
  });
}

function changeOwner(path: string, owner: string): void {
  const [uid = NaN, gid = NaN] = owner.split(":").map(Number);
  Deno.chownSync(path, uid, gid);
  if (!Deno.statSync(path).isDirectory) return;
  for (const { name } of Deno.readDirSync(path)) changeOwner(join(path, name), owner);
}

/** Runs Deno with the cache and the network of this machine, which the bundler needs. */
function runOutside(args: readonly string[], { root, workingDirectory }: Built): Promise<string> {
  return runOrThrow(Deno.execPath(), args, { cwd: join(root, workingDirectory) });
}

/** Runs Deno with the paths, variables and user of a stage, and without a network. */
function runInside(args: readonly string[], { root, env, user }: Built): Promise<string> {
  const script = `${baseMountsOf(root)}
    exec chroot --userspec=${user} "${root}" deno "$@"`;
  return runOrThrow("env", [
    ...["-i", ...Object.entries(env).map(([name, value]) => `${name}=${value}`)],
    ...["unshare", "--mount", "--net", "sh", "-ec", script, "sh", ...args],
  ]);
}

/** Returns the name and the value that an `ENV` assigns. */
function assignmentIn(word: string): [name: string, value: string] {
  const at = word.indexOf("=");
  return [word.slice(0, at), word.slice(at + 1)];
}
