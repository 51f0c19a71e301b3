// A preload that changes what its process reads from `/proc/uptime`, as `FAKE_UPTIME` says. A
// path there names a file that replaces it once it exists.

import { existsSync } from "node:fs";

const UPTIME = "/proc/uptime";
const read = Deno.readTextFileSync;
const mode = Deno.env.get("FAKE_UPTIME");
const startSeconds = parseFloat(read(UPTIME));
let stopped: string | undefined;

if (mode === "stops at SIGTERM") Deno.addSignalListener("SIGTERM", () => stopped ??= read(UPTIME));

Deno.readTextFileSync = (path) => {
  if (path !== UPTIME) return read(path);
  if (mode === "unreadable") throw new Deno.errors.NotFound(UPTIME);
  if (mode?.startsWith("/") && existsSync(mode)) return read(mode);
  if (mode !== "of a container") return stopped ?? read(UPTIME);
  return `${(parseFloat(read(UPTIME)) - startSeconds).toFixed(2)} 0.00\n`;
};
