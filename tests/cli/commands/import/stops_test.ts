// An import that ends early counts the keys that it has stored, and apart from them those in doubt.

import { assertEquals, assertGreater, assertMatch, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import type { EtcdPair } from "@raftkv/server/etcd-client";
import { setImmediate } from "node:timers/promises";
import { EtcdCopier } from "../../../../cli/commands/import/etcd_copy.ts";
import type { EtcdSource } from "../../../../cli/etcd/source.ts";
import type { EtcdTarget } from "../../../../cli/etcd/target.ts";
import { CommandFailure, hasUnknownOutcome } from "../../../../cli/failures.ts";
import { countWithNoun } from "../../../../cli/parse/units.ts";
import { ETCD_ERRORS } from "../../../../server/etcd/protocol/status.ts";
import { Ports } from "../../../support/harness/ports.ts";
import { ScriptedNode } from "../../../server/etcd/protocol/scripted_node.ts";
import { FakeSurroundings, raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";

const IMPORT = "import - --format raftkv --timeout 1m";
/** A key that is not UTF-8 is written through etcd's API. */
const BINARY_KEY = "\udcff";

function linesOf(keys: readonly string[], value = "v"): string {
  return keys.map((key) => `${JSON.stringify({ key, value })}\n`).join("");
}

Deno.test("a failed import's stored count includes keys after the rejected key and excludes skipped keys", () =>
  withNode(async ({ kv, command }) => {
    const keys = Array.from({ length: 1_000 }, (_, at) => `k${at}`);
    const refused = `{"key":"deep","value":${"[".repeat(150)}${"]".repeat(150)}}\n`;
    const stdin = linesOf(keys.slice(0, 50)) + refused + linesOf(keys.slice(50));
    const { code, stderr } = await command(`${IMPORT} --skip 7`, { stdin });
    const count = await kv.count();
    assertGreater(count, 50);
    assertStringIncludes(
      stderr,
      `; 50 keys done; this run stored ${
        countWithNoun(count, "key")
      }; correct it and continue with --skip 50, or leave it out with --skip 51\n`,
    );
    assertEquals(code, 1);
  }));

Deno.test("import reports an oversized value as definitely not stored, even if the first endpoint is down", () =>
  withNode(async ({ env }) => {
    using ports = new Ports();
    const RAFTKV_ENDPOINTS = `http://127.0.0.1:${ports.numbers[0]},${env.RAFTKV_ENDPOINTS}`;
    const stdin = linesOf(["large"], "x".repeat(1_600_000));
    const { code, stderr } = await raftkv(IMPORT.split(" "), { stdin, env: { RAFTKV_ENDPOINTS } });
    assertMatch(
      `${code} ${stderr}`,
      /^1 .* request is too large; nothing was stored; .* --skip 1\n$/,
    );
  }));

/** Imports one key into a node that runs `onPut` for each attempt. Returns the exit code and the output. */
async function importOne(onPut: (interrupt: () => void) => void): Promise<string> {
  await using node = new ScriptedNode({
    put() {
      onPut(() => context.stop("interrupt"));
      return Promise.resolve({});
    },
  });
  const args = [...IMPORT.split(" "), "--node", node.url];
  const context: FakeSurroundings = new FakeSurroundings(args, { stdin: linesOf([BINARY_KEY]) });
  return `${await run(context)} ${context.stdout.text}${context.stderr.text}`;
}

Deno.test("on Ctrl-C, import waits for an in-flight write through the etcd API to finish", async () => {
  assertMatch(await importOne((interrupt) => interrupt()), /^0 stored 1 pair/);
});

Deno.test("import reports an unknown outcome for a timed-out write whose retry is rejected or interrupted", async () => {
  const errors = [ETCD_ERRORS.timedOut, ETCD_ERRORS.requestTooLarge];
  const refused = await importOne(() => {
    throw errors.shift();
  });
  assertMatch(refused, /^3 .* too large; the outcome of 1 key is unknown\n$/);
  const interrupted = await importOne((interrupt) => {
    interrupt();
    throw ETCD_ERRORS.timedOut;
  });
  assertMatch(interrupted, /^3 .* Stopped; the outcome of 1 key is unknown\n$/);
});

Deno.test("EtcdCopier waits for the concurrent writes of all leases before it reports a failure", async () => {
  const bytes = Uint8Array.of(0);
  const source = {
    pairs: () => [1, 2, 3].map((lease) => ({ key: bytes, value: bytes, createRevision: 1, lease })),
    grantedSeconds: () => Promise.resolve(60),
  } as unknown as EtcdSource;
  const target = {
    grant: () => Promise.resolve(),
    async put([pair]: readonly EtcdPair[]) {
      if (pair?.lease === 1) throw new Error("Refused");
      await setImmediate();
      if (pair?.lease === 2) {
        throw new CommandFailure("No response", { code: "timeout", exitCode: 3 });
      }
      return true;
    },
  } as unknown as EtcdTarget;
  const copy = new EtcdCopier(source, { target, onStored() {} });
  assertEquals([await copy.run(1, 0).catch(hasUnknownOutcome), copy.stored, copy.unknown], [
    true,
    1,
    1,
  ]);
});
