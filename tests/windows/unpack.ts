// Unpacks Wine 10 of Debian 13 and Deno for Windows into a folder. It needs Debian on x86-64 and npm,
// uses their mirrors, and changes none of the machine's packages.

import { join } from "node:path";
import { runOrThrow } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

const WINE_PACKAGES = ["wine64", "libwine", "libz-mingw-w64"];
/** With these, Wine also runs on an older Debian. */
const LOADER_PACKAGES = ["libc6", "libgcc-s1", "liblzma5", "libunwind8", "patchelf"];
const KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg";
const LIBRARIES = "usr/lib/x86_64-linux-gnu";
const DOS_HEADER_BYTES = 64;

/** The programs, by their paths in the folder. */
export const WINE = "usr/lib/wine/wine64";
export const DENO = "bin/deno.exe";

/** Fills a folder that does not exist yet. Deno comes last, and has the version of this process. */
export async function unpackInto(folder: string): Promise<void> {
  Deno.mkdirSync(folder);
  using downloads = new TemporaryDirectory();
  for (const file of await downloadPackages(downloads)) {
    await runOrThrow("dpkg-deb", ["--extract", file, folder]);
  }
  await relocate(folder);
  addZlib(folder);
  const options = { cwd: downloads.path };
  const name = `@deno/win32-x64@${Deno.version.deno}`;
  const archive = await runOrThrow("npm", ["pack", "--silent", name], options);
  await runOrThrow("tar", ["-xf", archive.trim()], options);
  Deno.mkdirSync(join(folder, "bin"));
  Deno.copyFileSync(join(downloads.path, "package/deno.exe"), join(folder, DENO));
}

async function downloadPackages(downloads: TemporaryDirectory): Promise<string[]> {
  const { path } = downloads;
  const apt = (...args: string[]) => runOrThrow("apt-get", args, { cwd: path });
  const [mirror] = (await apt("indextargets", "--format=$(REPO_URI)", "Label: Debian")).split("\n");
  if (!mirror) throw new Error("Cannot find a mirror of Debian: Run apt-get update");
  const sources = downloads.write("sources", `deb [signed-by=${KEYRING}] ${mirror} trixie main\n`);
  Deno.mkdirSync(join(path, "lists/partial"), { recursive: true });
  const settings = Object.entries({
    "Dir::Etc::SourceList": sources,
    "Dir::Etc::SourceParts": "-",
    "Dir::State::Lists": join(path, "lists"),
    "Dir::Cache": path,
    "Acquire::Languages": "none",
  }).flatMap((setting) => ["-o", setting.join("=")]);
  await apt(...settings, "update");
  await apt(...settings, "download", ...WINE_PACKAGES, ...LOADER_PACKAGES);
  return Array.from(Deno.readDirSync(path), ({ name }) => join(path, name))
    .filter((file) => file.endsWith(".deb"));
}

/** Makes Wine find its C library, its server and its data in the folder. */
async function relocate(folder: string): Promise<void> {
  const libraries = join(folder, LIBRARIES);
  const loader = join(libraries, "ld-linux-x86-64.so.2");
  const server = join(folder, "usr/lib/wine/wineserver");
  Deno.renameSync(`${server}64`, server);
  const patchelf = ["--library-path", libraries, join(folder, "usr/bin/patchelf")];
  const changes = ["--set-interpreter", loader, "--force-rpath", "--set-rpath", libraries];
  await runOrThrow(loader, [...patchelf, ...changes, join(folder, WINE), server]);
  Deno.symlinkSync(".", join(folder, "usr/share/wine/wine"));
}

/** Does the work of libwine's install script. Wine loads only marked libraries from its own folder. */
function addZlib(folder: string): void {
  const zlib = Deno.readFileSync(join(folder, "usr/x86_64-w64-mingw32/lib/zlib1.dll"));
  zlib.set(new TextEncoder().encode("Wine builtin DLL".padEnd(32, "\0")), DOS_HEADER_BYTES);
  Deno.writeFileSync(join(folder, LIBRARIES, "wine/x86_64-windows/zlib1.dll"), zlib);
}
