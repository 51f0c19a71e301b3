import { compareWithNode } from "./http1_differences.ts";
import { needs } from "../../support/needs.ts";

needs("node").test(
  "requests are the same to Node's parser, but for the differences listed",
  () => compareWithNode(2_000, 0),
);
