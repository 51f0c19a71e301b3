import { assertEquals } from "@std/assert";
import { loadNodeConfig } from "@raftkv/server";
import { timingOf } from "../../../server/config/timing.ts";

const configOf = (flags: Record<string, string>) => loadNodeConfig({ flags, env: {}, file: null });

Deno.test("early leader failure detection is enabled only if no election timeout is configured", () => {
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

Deno.test("setting the election timeouts to 'adaptive' gives the default configuration", () => {
  const flags = { "election-timeout-ms-min": "adaptive", "election-timeout-ms-max": "adaptive" };
  assertEquals(configOf(flags), configOf({}));
  const env = { RAFTKV_ELECTION_TIMEOUT_MS_MIN: "1500" };
  assertEquals(loadNodeConfig({ flags, env, file: null }), configOf({}));
});
