// The memory limit of a process by Linux's control groups, version 1 or 2. The limit of a parent applies
// to all groups below it.

/** Returns the text of a file; empty if it cannot be read. */
type ReadTextFile = (path: string) => string;

/** Returns the smallest limit of the process's cgroup and its visible parents, or infinity. */
export function cgroupMemoryLimitBytes(read: ReadTextFile): number {
  const groups = read("/proc/self/cgroup").split("\n").map((line) => {
    const [id, controllers = "", ...path] = line.split(":");
    return { id, controllers: controllers.split(","), path: path.join(":") };
  });
  // A machine may use both cgroup versions. The memory controller then belongs to version 1.
  const v1 = groups.find(({ controllers }) => controllers.includes("memory"));
  const own = v1 ?? groups.find(({ id }) => id === "0");
  if (own === undefined) return Infinity;
  const version = v1 === undefined ? CGROUP_V2_RULES : CGROUP_V1_RULES;
  const texts = parseCgroupMounts(version, read("/proc/self/mountinfo"))
    .flatMap((mount) => groupAndAncestorDirectories(own.path, mount))
    .flatMap((directory) => version.limitsIn((name) => read(`${directory}/${name}`)));
  // "max" is no number, and a missing file is 0.
  return Math.min(...texts.map(Number).filter((bytes) => bytes > 0));
}

/** What differs between cgroup versions 1 and 2. */
interface CgroupVersionRules {
  readonly usualPoint: string;
  readonly isMount: (type: string, options: readonly string[]) => boolean;
  /** Returns the limits in the files of one group. */
  readonly limitsIn: (read: ReadTextFile) => readonly string[];
}

const CGROUP_V1_RULES: CgroupVersionRules = {
  usualPoint: "/sys/fs/cgroup/memory",
  isMount: (type, options) => type === "cgroup" && options.includes("memory"),
  limitsIn: (read) => [
    read("memory.limit_in_bytes"),
    // This includes the parents that a container does not see.
    /^hierarchical_memory_limit (\d+)$/m.exec(read("memory.stat"))?.[1] ?? "",
  ],
};

const CGROUP_V2_RULES: CgroupVersionRules = {
  usualPoint: "/sys/fs/cgroup",
  isMount: (type) => type === "cgroup2",
  // Above memory.high the kernel all but stops a process whose memory it cannot reclaim.
  limitsIn: (read) => [read("memory.max"), read("memory.high")],
};

/**
 * A mounted cgroup file system: the directory `point` shows the cgroup `group` and those below it.
 */
interface CgroupMount {
  readonly group: string;
  readonly point: string;
}

/**
 * Returns the mounts of one cgroup version from text in the format of proc_pid_mountinfo(5), or the
 * usual mount point if there are none.
 */
function parseCgroupMounts(
  { isMount, usualPoint }: CgroupVersionRules,
  mountinfo: string,
): readonly CgroupMount[] {
  const mounts = mountinfo.split("\n").flatMap((line) => {
    const fields = line.split(" ").map(decodeOctalEscapes);
    const [, , , group = "", point = ""] = fields;
    const [type = "", , options = ""] = fields.slice(fields.indexOf("-") + 1);
    return isMount(type, options.split(",")) ? [{ group, point }] : [];
  });
  return mounts.length > 0 ? mounts : [{ group: "/", point: usualPoint }];
}

function decodeOctalEscapes(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
}

/**
 * Returns the directories of a group and of its parents. A container may see its group under the path
 * that the host uses, and have only that group mounted: the mount point is always among them.
 */
function groupAndAncestorDirectories(
  path: string,
  { group, point }: CgroupMount,
): readonly string[] {
  const names = pathSegments(path);
  const above = pathSegments(group);
  const isBelow = above.every((name, at) => name === names[at]);
  const below = names.slice(above.length);
  if (!isBelow || below.includes("..")) return [point];
  return [point, ...below.map((_, at) => [point, ...below.slice(0, at + 1)].join("/"))];
}

function pathSegments(path: string): readonly string[] {
  return path.split("/").filter((name) => name !== "");
}
