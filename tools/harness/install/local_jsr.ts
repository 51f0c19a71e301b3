// A registry with JSR's protocol: `deno publish` stores packages, and `jsr:` specifiers load them.
// It accepts every package, and stores it in files whose paths are those of JSR.

import { createHash } from "node:crypto";
import { cpSync, readdirSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { Shell } from "./shell.ts";

/** The checkout that contains the packages. */
const CHECKOUT: URL = new URL("../../../", import.meta.url);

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
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  /** Listens on a port of this machine. */
  constructor() {
    const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
    this.#server = Deno.serve(options, (request) => this.#answer(request));
    this.url = `http://127.0.0.1:${this.#server.addr.port}/`;
  }

  /** Runs `deno task release` with this registry; returns its exit code and what it wrote. */
  release(flags: string): Promise<readonly [number, string]> {
    const shell = new Shell(fileURLToPath(CHECKOUT), { JSR_URL: this.url, JSR_TOKEN: "any" });
    return shell.run(`deno task --quiet release --allow-dirty ${flags}`);
  }

  /** Adds the packages of `tools/links/`, which replace those of other authors. */
  addLinks(): void {
    const links = new URL("tools/links/", CHECKOUT);
    for (const { name, isDirectory } of Deno.readDirSync(links)) {
      if (!isDirectory) continue;
      const manifest = manifestIn(new URL(`${name}/deno.json`, links));
      const place = this.#placeOf(manifest.name, manifest.version);
      cpSync(new URL(name, links), place, { recursive: true });
      describe(place, manifest);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    Deno.removeSync(this.#root, { recursive: true });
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
      return Response.json({ id: "1", status: "success" });
    }
    // Every package may be published, and none of the versions has been.
    if (pathname.startsWith("/api/")) {
      return Response.json({}, { status: upload === null ? 200 : 404 });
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
    const tar = new Deno.Command("tar", { args: ["-xzf", "-", "-C", place], stdin: "piped" })
      .spawn();
    await request.body?.pipeTo(tar.stdin);
    const { success } = await tar.status;
    if (!success) throw new Error(`Cannot unpack what came for ${place}`);
    describe(place, manifestIn(`${place}/deno.json`));
  }

  #placeOf(name: string, version: string): string {
    return `${this.#root}/${name}/${version}`;
  }
}

function manifestIn(path: string | URL): Manifest {
  return JSON.parse(Deno.readTextFileSync(path));
}

/** Writes the metadata of a package: its versions, and the content of this one. */
function describe(place: string, { version, exports }: Manifest): void {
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
  const meta = { latest: version, versions: { [version]: {} } };
  Deno.writeTextFileSync(`${dirname(place)}/meta.json`, JSON.stringify(meta));
}
