// The manual's recovery in Kubernetes as printed, in a shell that goes on after errors, as an operator's
// does. A shell function replaces kubectl. tests/deploy runs it on real nodes.

import { assertEquals } from "@std/assert";
import { run } from "../../tools/run.ts";
import { readBlocks } from "../support/harness/checkout.ts";
import { needs } from "../support/needs.ts";

/** It prints each change of the variables, and ends the recovery with the code in `CODE`. */
const STAND_IN = `kubectl() {
  case $* in *" set "*) echo "$6" >&2 ;; *" logs "*) echo paused ;; *" recover "*) return "$CODE" ;; esac
}`;

Deno.test(
  "[system] the recovery recipe for Kubernetes leaves the pods paused after a failure",
  needs("bash"),
  async () => {
    const recipe = readBlocks("docs/containers.md").find((block) => block.includes(" recover "));
    const changesAfter = async (CODE: string) =>
      (await run("bash", ["-c", `${STAND_IN}\n${recipe}`], { env: { CODE } })).stderr;
    assertEquals(await changesAfter("5"), "RAFTKV_PAUSE=on\n");
    assertEquals(await changesAfter("0"), "RAFTKV_PAUSE=on\nRAFTKV_PAUSE-\n");
  },
);
