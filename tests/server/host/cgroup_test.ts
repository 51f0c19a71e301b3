// The memory limit in the files of cgroups, as hosts and containers show them.

import { assertEquals } from "@std/assert";
import { cgroupMemoryLimitBytes } from "../../../server/host/cgroup.ts";

const NONE_V1 = "9223372036854771712\n";

function limitOf(groups: string, mounts: readonly string[], files: Record<string, string>): number {
  const all: Record<string, string> = {
    "/proc/self/cgroup": `${groups}\n`,
    "/proc/self/mountinfo": ["26 32 0:24 / /proc rw - proc proc rw", ...mounts, ""].join("\n"),
    ...files,
  };
  return cgroupMemoryLimitBytes((path) => all[path] ?? "");
}

const v2 = (group = "/", point = "/sys/fs/cgroup") =>
  `35 24 0:30 ${group} ${point} rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate`;
const v1 = (group = "/") => `40 36 0:36 ${group} /sys/fs/cgroup/memory rw - cgroup none rw,memory`;

Deno.test("cgroupMemoryLimitBytes uses the smallest memory limit of a systemd unit and its parent slices", () => {
  const limit = (unit: string, slice: string, high = "max\n") =>
    limitOf("0::/db.slice/raftkv.service", [v2()], {
      "/sys/fs/cgroup/db.slice/raftkv.service/memory.max": unit,
      "/sys/fs/cgroup/db.slice/raftkv.service/memory.high": high,
      "/sys/fs/cgroup/db.slice/memory.max": slice,
      "/sys/fs/cgroup/db.slice/other.service/memory.max": "1\n",
    });
  assertEquals(limit("500\n", "900\n"), 500);
  assertEquals(limit("max\n", "900\n"), 900);
  assertEquals(limit("500\n", "900\n", "400\n"), 400);
  assertEquals(limit("max\n", "max\n"), Infinity);
});

Deno.test("cgroupMemoryLimitBytes reads a container's limit at the cgroup mount point, whatever its cgroup path is", () => {
  const files = { "/sys/fs/cgroup/memory.max": "700\n" };
  assertEquals(limitOf("0::/", [v2()], files), 700);
  assertEquals(limitOf("0::/docker/a1", [v2("/docker/a1")], files), 700);
  assertEquals(limitOf("0::/not/mounted", [v2()], files), 700);
  assertEquals(limitOf("0::/../outside", [v2()], files), 700);
  assertEquals(limitOf("0::/", [v2("/../..")], files), 700);
  assertEquals(limitOf("0::/", [], files), 700);
});

Deno.test("cgroupMemoryLimitBytes resolves the cgroup path relative to the mounted root, at any mount point", () => {
  const mounts = [v2("/pod", "/my\\040groups")];
  assertEquals(limitOf("0::/pod/a:b", mounts, { "/my groups/a:b/memory.max": "300\n" }), 300);
  assertEquals(limitOf("0::/other/a", mounts, { "/my groups/a/memory.max": "300\n" }), Infinity);
});

Deno.test("cgroupMemoryLimitBytes reads cgroup v1 limits on hybrid hosts, including parent limits hidden in a container", () => {
  const groups = "5:cpu,cpuacct:/x\n4:memory:/docker/a1\n0::/";
  const unified = v2("/", "/sys/fs/cgroup/unified");
  const onHost = {
    "/sys/fs/cgroup/memory/docker/a1/memory.limit_in_bytes": NONE_V1,
    "/sys/fs/cgroup/memory/docker/memory.limit_in_bytes": "800\n",
  };
  assertEquals(limitOf(groups, [unified, v1()], onHost), 800);
  const inContainer = {
    "/sys/fs/cgroup/memory/memory.limit_in_bytes": NONE_V1,
    "/sys/fs/cgroup/memory/memory.stat": "rss 5\nhierarchical_memory_limit 800\ntotal_rss 5\n",
  };
  assertEquals(limitOf(groups, [v1("/docker/a1")], inContainer), 800);
});

Deno.test("cgroupMemoryLimitBytes returns Infinity on a system without cgroups", () => {
  assertEquals(cgroupMemoryLimitBytes(() => ""), Infinity);
});
