// A user's new project, outside of the repository. It has default compiler options, and gets RaftKV as
// docs/installation.md says.

import { assertEquals } from "@std/assert";
import { cpSync } from "node:fs";
import { CHECKOUT } from "../checkout.ts";
import { Home } from "./home.ts";
import { LocalJsr } from "./local_jsr.ts";
import { Shell } from "./shell.ts";

/** The packages that a project can get from the npm tarballs. */
export const NPM_LIBRARIES: readonly string[] = ["@raftkv/client", "@raftkv/denokv"];

/** Returns the sorted names of the packages that modules import. It ignores their doc comments. */
export function packagesImportedBy(modules: readonly string[]): string[] {
  const names = modules
    .flatMap((text) => text.split("\n"))
    .filter((line) => /^(?:import|export|\}) |^[^*]*\bimport\(/.test(line))
    .flatMap((line) => /(?:from |import[ (])"([^"]+)"/.exec(line)?.[1] ?? [])
    .filter((specifier) => !/^\.|:/.test(specifier))
    .map((specifier) => specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/"));
  return [...new Set(names)].sort();
}

/** An empty folder in an empty home. A local registry replaces JSR, and has only `@std` at first. */
export class Project implements AsyncDisposable {
  readonly #jsr = new LocalJsr();
  readonly #home = new Home({ REPO: CHECKOUT.slice(0, -1), JSR_URL: this.#jsr.url });
  readonly path: string = `${this.#home.path}/app`;

  constructor() {
    this.#jsr.addLinks();
    Deno.mkdirSync(this.path);
  }

  /** The environment of the project's programs. */
  get env(): Readonly<Record<string, string>> {
    return this.#home.env;
  }

  /** Links the repository, and adds those of the packages that others publish. */
  async link(packages: readonly string[]): Promise<void> {
    this.write("deno.json", "{}");
    await this.run('deno link "$REPO"');
    await this.add(packages.filter((name) => !name.startsWith("@raftkv/")));
  }

  /** Releases the repository's packages in the local registry. */
  async release(): Promise<void> {
    const [code, said] = await this.#jsr.release("--publish --no-check");
    assertEquals(code, 0, said);
    this.#jsr.passDay();
  }

  /** Adds the newest versions of packages with `deno add`. */
  async add(packages: readonly string[]): Promise<void> {
    if (packages.length === 0) return;
    const specifiers = packages.map((name) =>
      /^@(?:raftkv|std)\//.test(name) ? `jsr:${name}` : `npm:${name}`
    );
    await this.run(`deno add ${specifiers.join(" ")}`);
  }

  /** Builds the tarballs of the libraries, and installs them and other packages with npm. */
  async installTarballs(packages: readonly string[]): Promise<void> {
    for (const name of NPM_LIBRARIES) {
      const flags = `--only ${name.split("/")[1]} --output "${this.#home.path}"`;
      const [code, said] = await new Shell(CHECKOUT).run(`deno task build npm ${flags}`);
      assertEquals(code, 0, said);
    }
    this.write("package.json", '{ "type": "module" }');
    const others = packages.filter((name) => !NPM_LIBRARIES.includes(name));
    await this.run(`npm install ../raftkv-*.tgz ${others.join(" ")}`);
  }

  /** Copies a file or folder of the repository to the same path in the project. */
  copy(path: string): void {
    cpSync(CHECKOUT + path, `${this.path}/${path}`, { recursive: true });
  }

  read(name: string): string {
    return Deno.readTextFileSync(`${this.path}/${name}`);
  }

  write(name: string, text: string): void {
    Deno.writeTextFileSync(`${this.path}/${name}`, text);
  }

  /** Runs lines that must succeed in the project's folder, and returns their output. */
  run(...lines: readonly string[]): Promise<string> {
    return this.#home.run("cd app", ...lines);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#home[Symbol.dispose]();
    await this.#jsr[Symbol.asyncDispose]();
  }
}
