// Checks that concern several files at once, which no linter sees: `deno task check tidy`.

import { strayModuleTags } from "./comments.ts";
import { deadLinks } from "./doc_links.ts";
import { unusedExports } from "./exports.ts";
import { circles, deadFiles, importsOfTests } from "./imports.ts";
import { fileNames } from "./names.ts";
import { longFiles } from "./sizes.ts";
import { ruleProblems } from "./rules.ts";
import { readTree } from "./tree.ts";
import { bannedWords } from "./words.ts";

const tree = readTree(new URL("../../", import.meta.url));
const problems = [
  ...fileNames(tree),
  ...longFiles(tree),
  ...deadFiles(tree),
  ...unusedExports(tree),
  ...circles(tree),
  ...importsOfTests(tree),
  ...deadLinks(tree),
  ...bannedWords(tree),
  ...strayModuleTags(tree),
  ...ruleProblems(tree),
];

for (const { path, message } of problems) console.error(`${path}: ${message}`);
if (problems.length > 0) Deno.exit(1);
console.log(`${tree.size} files are tidy`);
