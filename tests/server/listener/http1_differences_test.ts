import { isInstalled } from "../../../tools/harness/installed.ts";
import { compareWithNode } from "./http1_differences.ts";

const noNode = await isInstalled("node") ? "" : " (skipped: node is not installed)";

Deno.test({
  name: `requests are the same to Node's parser, but for the differences listed${noNode}`,
  ignore: noNode !== "",
  fn: () => compareWithNode(2_000, 0),
});
