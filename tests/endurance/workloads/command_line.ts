// A script that writes and reads through `raftkv`.

import { assert } from "@std/assert";
import { KvError } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { digestOf } from "../../../sim/nodes/workloads/checkers/ledger.ts";
import type { Workload } from "../../../sim/nodes/workloads/workload.ts";
import type { ProcessContext } from "../site/installation.ts";

/** The command line tells the truth about values and outcomes. */
export const COMMAND_LINE: Workload<ProcessContext> = {
  rule: "acknowledged",
  users: 1,
  pauseMs: 4_000,
  create: ({ ledger, installation }) => ({
    async step({ draw, options: { connect: { endpoints: urls } } }) {
      const raftkv = async (args: readonly string[], stdin = "") => {
        const end = await installation.raftkv([...args, "--json"], { urls, stdin });
        const output = end.stdout || end.stderr;
        assert(output.startsWith("{"), `raftkv ${args[0]} ended with ${end.code}: ${output}`);
        const answer = JSON.parse(output);
        if (end.code !== 0) throw new KvError(answer.error.message, answer.error);
        return answer;
      };
      const key = `data/script/${draw.between(1, 4)}`;
      const value = draw.text(draw.size(LIMITS.valueBytesMax));
      const put = async () => (await raftkv(["put", key, "-"], value)).revision;
      await ledger.write([{ key, value }], put);
      await ledger.read([key], async () => {
        const found = await raftkv(["get", key]);
        return new Map([[key, { digest: digestOf(found.value), revision: found.modRevision }]]);
      });
    },
  }),
};
