import { compareWithNode } from "./http1_differences.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] requests are the same to Node's parser, but for the differences listed",
  needs("node"),
  () => compareWithNode(2_000, 0),
);
