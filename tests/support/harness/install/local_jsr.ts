// A registry with JSR's protocol: `deno publish` stores packages, and `jsr:` specifiers load them.
// It accepts every package, and stores it in files whose paths are those of JSR.

import { assertEquals } from "@std/assert";
import { createHash } from "node:crypto";
import { cpSync, readdirSync } from "node:fs";
import project from "../../../../deno.json" with { type: "json" };
import { copyCheckout } from "../../../../tools/release/copy.ts";
import { CHECKOUT } from "../checkout.ts";
import { Shell } from "./shell.ts";

const DAY_MS = 86_400_000;

/** The fields of a package's `deno.json`. */
interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly exports: string | Readonly<Record<string, string>>;
}

/** Packages of this checkout, as users install them. */
export class LocalJsr implements AsyncDisposable {
  /** The value for `JSR_URL`. */
  readonly url: string;
  /** Names of the published packages, without their scope, in the order of their arrival. */
  readonly published: string[] = [];
  /** The name of a package whose upload fails. */
  refused: string | null = null;
  readonly #root: string = Deno.makeTempDirSync({ prefix: "raftkv_jsr_" });
  /** The newest version of each package, and the time of its upload. */
  readonly #newest = new Map<string, { readonly version: string; timeMs: number }>();
  #prepared: Promise<Shell> | undefined;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  /** Listens on a port of this machine. */
  constructor() {
    const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
    this.#server = Deno.serve(options, (request) => this.#answer(request));
    this.url = `http://127.0.0.1:${this.#server.addr.port}/`;
  }

  /**
   * Runs `deno task release` with this registry, in a prepared copy of the checkout. Returns its exit
   * code and what it wrote.
   */
  async release(flags: string): Promise<readonly [number, string]> {
    const shell = await (this.#prepared ??= this.#prepare());
    return await shell.run(`deno task --quiet release ${flags}`);
  }

  /** Adds the packages of `tools/links/`, which replace those of other authors. */
  addLinks(): void {
    const links = `${CHECKOUT}tools/links`;
    for (const { name, isDirectory } of Deno.readDirSync(links)) {
      if (!isDirectory) continue;
      const manifest = manifestIn(`${links}/${name}`);
      const place = this.#placeOf(manifest.name, manifest.version);
      cpSync(`${links}/${name}`, place, { recursive: true });
      describe(place, manifest);
      this.#newest.set(manifest.name, { version: manifest.version, timeMs: 0 });
    }
  }

  /** Makes all packages a day older. Deno refuses a version on its first day. */
  passDay(): void {
    for (const upload of this.#newest.values()) upload.timeMs -= DAY_MS;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    Deno.removeSync(this.#root, { recursive: true });
  }

  async #prepare(): Promise<Shell> {
    const copy = `${this.#root}/checkout`;
    copyCheckout(copy, { hasHistory: false });
    const shell = new Shell(copy, { JSR_URL: this.url, JSR_TOKEN: "any" });
    const [code, said] = await shell.run(`deno task release --prepare ${project.version}`);
    assertEquals(code, 0, said);
    return shell;
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    const upload = /^\/api\/scopes\/([\w-]+)\/packages\/([\w-]+)\/versions\/([\w.-]+)$/
      .exec(pathname);
    if (upload !== null && request.method === "POST") {
      const [, scope, name = "", version = ""] = upload;
      if (name === this.refused) {
        await request.arrayBuffer();
        return Response.json({ code: "refused", message: "Not now" }, { status: 400 });
      }
      this.published.push(name);
      await this.#unpack(request, this.#placeOf(`@${scope}/${name}`, version));
      this.#newest.set(`@${scope}/${name}`, { version, timeMs: Date.now() });
      return Response.json({ id: "1", status: "success" });
    }
    // Every package may be published, and none of the versions has been.
    if (pathname.startsWith("/api/")) {
      return Response.json({}, { status: upload === null ? 200 : 404 });
    }
    const newest = this.#newest.get(/^\/(.+)\/meta\.json$/.exec(pathname)?.[1] ?? "");
    if (newest !== undefined) {
      const { version, timeMs } = newest;
      const versions = { [version]: { createdAt: new Date(timeMs) } };
      return Response.json({ latest: version, versions });
    }
    try {
      return new Response(Deno.readFileSync(this.#root + pathname));
    } catch {
      return new Response(null, { status: 404 });
    }
  }

  /** Stores a package from a compressed tar file. */
  async #unpack(request: Request, place: string): Promise<void> {
    Deno.mkdirSync(place, { recursive: true });
    // Deno packs files that nobody may read.
    const args = ["-c", "tar -xzf - && chmod -R u+rw ."];
    const tar = new Deno.Command("sh", { args, cwd: place, stdin: "piped" }).spawn();
    await request.body?.pipeTo(tar.stdin);
    const { success } = await tar.status;
    if (!success) throw new Error(`Cannot unpack what came for ${place}`);
    describe(place, manifestIn(place));
  }

  #placeOf(name: string, version: string): string {
    return `${this.#root}/${name}/${version}`;
  }
}

function manifestIn(folder: string): Manifest {
  return JSON.parse(Deno.readTextFileSync(`${folder}/deno.json`));
}

/** Writes the metadata of one version of a package. */
function describe(place: string, { exports }: Manifest): void {
  const files = readdirSync(place, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => {
      const bytes = Deno.readFileSync(`${parentPath}/${name}`);
      const checksum = `sha256-${createHash("sha256").update(bytes).digest("hex")}`;
      return [`${parentPath.slice(place.length)}/${name}`, { size: bytes.length, checksum }];
    });
  const versionMeta = {
    manifest: Object.fromEntries(files),
    exports: typeof exports === "string" ? { ".": exports } : exports,
  };
  Deno.writeTextFileSync(`${place}_meta.json`, JSON.stringify(versionMeta));
}
