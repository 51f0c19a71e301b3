import { assertEquals } from "@std/assert";
import { loadNodeConfig } from "@raftkv/server";
import { timingOf } from "../../../server/config/timing.ts";

const configOf = (flags: Record<string, string>) => loadNodeConfig({ flags, env: {}, file: null });

Deno.test("a node suspects its leader early only if nobody has set an election timeout", () => {
  const usual = configOf({});
  const configs = [
    usual,
    configOf({ "heartbeat-ms": "50" }),
    configOf({ "election-timeout-ms-min": "1000" }),
    configOf({ "election-timeout-ms-max": "2000" }),
    { ...usual, timing: { ...usual.timing, electionTimeoutMsMax: 9_000 } },
  ];
  const suspicions = configs.map((config) => timingOf(config).suspicionMsMin);
  assertEquals(suspicions, [500, 500, undefined, undefined, undefined]);
});

Deno.test("election timeouts that are set to their listed default change nothing", () => {
  const flags = { "election-timeout-ms-min": "adaptive", "election-timeout-ms-max": "adaptive" };
  assertEquals(configOf(flags), configOf({}));
  const env = { RAFTKV_ELECTION_TIMEOUT_MS_MIN: "1500" };
  assertEquals(loadNodeConfig({ flags, env, file: null }), configOf({}));
});
