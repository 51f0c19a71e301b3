import { compareWithNode } from "./http1_differences.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] Http1Parser parses random requests like Node's HTTP parser, except for the listed differences",
  needs("node"),
  () => compareWithNode(2_000, 0),
);
