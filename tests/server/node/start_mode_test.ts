// The mode of a start, by the directory and the settings.

import { assertEquals, assertThrows } from "@std/assert";
import { ConfigError, DirectoryUnusableError, loadNodeConfig, type NodeId } from "@raftkv/server";
import { chooseStartMode, type DirectoryState } from "../../../server/node/start_mode.ts";

const OTHER = "http://127.0.0.1:2";
const LISTED = { id: "n1", cluster: `n1=http://127.0.0.1:1,n2=${OTHER}` };
const EMPTY = { owner: null, joinUrls: null };
const JOINING = { owner: null, joinUrls: [OTHER] };

function modeOf(directory: DirectoryState, given: Record<string, string>, opensPort = true) {
  const flags = { data: "unread", listen: "127.0.0.1:1", heal: "off", ...given };
  const config = loadNodeConfig({ flags, env: {}, file: null });
  return chooseStartMode(directory, { config, opensPort });
}

Deno.test("a node with a log restarts under the id in its directory, whatever the settings", () => {
  const owner = { clusterId: "c", nodeId: "n1.0123abcd" as NodeId };
  for (const flags of [{}, LISTED, { ...LISTED, heal: "on" }, { join: OTHER }]) {
    for (const [joinUrls, origin] of [[null, "founder"], [[OTHER], "joined"]] as const) {
      const identity = { ...owner, origin };
      assertEquals(modeOf({ owner, joinUrls }, flags), { kind: "restart", owner, identity });
    }
  }
});

Deno.test("chooseStartMode picks bootstrap for a node without a log only if it has no cluster to join or rejoin", () => {
  const cases = [
    [EMPTY, {}, "bootstrap"],
    [EMPTY, LISTED, "bootstrap"],
    [EMPTY, { heal: "on", listen: "127.0.0.1:0" }, "bootstrap"],
    [EMPTY, { heal: "on" }, "heal"],
    [EMPTY, { ...LISTED, heal: "on" }, "heal"],
    [JOINING, { ...LISTED, heal: "on" }, "heal"],
    [EMPTY, { join: OTHER }, "join"],
    [EMPTY, { join: OTHER, heal: "on" }, "join"],
    [JOINING, {}, "join"],
  ] as const;
  for (const [directory, flags, kind] of cases) {
    assertEquals(modeOf(directory, flags).kind, kind, JSON.stringify([directory, flags]));
  }
});

Deno.test("chooseStartMode throws if the flags contradict a directory that has no log", () => {
  assertThrows(() => modeOf(JOINING, LISTED), DirectoryUnusableError, "bootstraps a new one");
  assertThrows(() => modeOf(JOINING, {}, false), TypeError, "without a port");
  const moved = { ...LISTED, advertise: "http://127.0.0.1:3" };
  assertThrows(() => modeOf(EMPTY, moved), ConfigError, "Only a member with data can move");
});
