// A whole node, as it is run from a checkout, on a disk whose sync fails.

import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { facility, useStrace } from "./real_disk/facilities.ts";
import { needs } from "../support/needs.ts";

const MAIN = fileURLToPath(new URL("../../cli/main.ts", import.meta.url));
const STRACE = await facility(useStrace);

Deno.test(
  "[system] a node whose fsync fails prints one error line, exits with 1 and keeps all acknowledged writes",
  needs(STRACE),
  async () => {
    const dataDir = await Deno.makeTempDir();
    using ports = new Ports();
    const address = `127.0.0.1:${ports.numbers[0]}`;
    await using client = connect({ endpoints: [`http://${address}`], discover: false });
    const acknowledged: number[] = [];
    {
      await using failing = serve(["strace", ...INJECTION], { address, dataDir });
      await until("the node to lead", () => client.leader());
      for (let n = 0; !failing.hasEnded; n++) {
        try {
          await client.put(`key-${n}`, n, { timeoutMs: 2_000 });
          acknowledged.push(n);
        } catch {
          // The outcome of this write is unknown.
        }
      }
      assertEquals((await failing.ended).code, 1);
      assertEquals(
        failing.stderr,
        "error: Cannot continue with the data directory: Input/output error (os error 5)\n",
      );
    }
    assert(acknowledged.length > 5, `${acknowledged.length} writes were acknowledged`);
    await using _next = serve([], { address, dataDir });
    await until("the node to lead again", () => client.leader());
    for (const n of acknowledged) assertEquals((await client.get(`key-${n}`))?.value, n);
    await Deno.remove(dataDir, { recursive: true });
  },
);

const INJECTION = [
  ...["-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync"],
  ...["-e", "inject=fdatasync:error=EIO:when=25"],
];

function serve(
  under: readonly string[],
  { address, dataDir }: { readonly address: string; readonly dataDir: string },
): Program {
  const flags = ["--id", "n1", "--listen", address, "--data", dataDir];
  const cluster = ["--cluster", `n1=http://${address}`];
  const deno = [Deno.execPath(), "run", "--quiet", "--no-prompt", "--allow-all", MAIN];
  const [executable, ...args] = [...under, ...deno, "serve", ...flags, ...cluster];
  return new Program(executable!, args);
}
