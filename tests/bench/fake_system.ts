// A cluster without processes, for tests of what the bench does with one.

import type { System, SystemNode } from "../../bench/compare/system.ts";

/** A node whose writes succeed unless `put` is given. */
export function fakeNode(id: string, put: SystemNode["put"] = () => Promise.resolve()) {
  const calls: string[] = [];
  const called = (what: string) => () => {
    calls.push(what);
    return Promise.resolve();
  };
  return {
    id,
    url: "",
    pid: Deno.pid,
    calls,
    pause: () => void calls.push("pause"),
    kill: called("kill"),
    stop: called("stop"),
    start: called("start"),
    isHealthy: () => Promise.resolve(true),
    put,
    putAll: () => Promise.resolve(),
  };
}

/** A cluster whose first node leads. */
export function fakeSystem(nodes: readonly SystemNode[], compact?: System["compact"]): System {
  return {
    name: "etcd",
    nodes,
    leader: () => Promise.resolve(nodes[0] as SystemNode),
    load: () => Promise.resolve({ rate: 1, p50Ms: 1, p99Ms: 1, generatorCores: 1 }),
    connect: () => Promise.resolve(1),
    command: () => undefined,
    ...compact === undefined ? {} : { compact },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
