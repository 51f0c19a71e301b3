// The manual's recovery in Kubernetes as printed, in a shell that goes on after errors, as an operator's
// does. Shell functions replace the programs that would reach a pod. tests/deploy runs it on real nodes.

import { assertEquals } from "@std/assert";
import { run } from "../../tools/run.ts";
import { readBlocks } from "../support/harness/checkout.ts";
import { needs } from "../support/needs.ts";

/** They print each change of the variables, and end the recovery with the code in `CODE`. */
const STAND_INS = `
  kubectl() { case $3 in set) echo "$6" >&2 ;; logs) echo paused ;; esac; }
  pod() { [ "$2" = eval ] || return "$CODE"; }`;

Deno.test(
  "[system] the recovery recipe for Kubernetes leaves the pods paused after a failure",
  needs("bash"),
  async () => {
    const recipe = readBlocks("docs/containers.md").find((block) => block.includes(" recover "));
    const changesAfter = async (CODE: string) =>
      (await run("bash", ["-c", `${STAND_INS}\n${recipe}`], { env: { CODE } })).stderr;
    assertEquals(await changesAfter("5"), "RAFTKV_PAUSE=on\n");
    assertEquals(await changesAfter("0"), "RAFTKV_PAUSE=on\nRAFTKV_PAUSE-\n");
  },
);
