// Checks that concern several files at once, which no linter sees: `deno task check tidy`.

import { questioningComments, strayModuleTags } from "./tidy/comments.ts";
import { deadLinks } from "./tidy/doc_links.ts";
import { circles, deadFiles, importsOfTests } from "./tidy/imports.ts";
import { fileNames } from "./tidy/names.ts";
import { longFiles } from "./tidy/sizes.ts";
import { ruleProblems } from "./tidy/rules.ts";
import { readTree } from "./tidy/tree.ts";
import { bannedWords } from "./tidy/words.ts";

const tree = readTree(new URL("../", import.meta.url));
const problems = [
  ...fileNames(tree),
  ...longFiles(tree),
  ...deadFiles(tree),
  ...circles(tree),
  ...importsOfTests(tree),
  ...deadLinks(tree),
  ...bannedWords(tree),
  ...questioningComments(tree),
  ...strayModuleTags(tree),
  ...ruleProblems(tree),
];

for (const { path, message } of problems) console.error(`${path}: ${message}`);
if (problems.length > 0) Deno.exit(1);
console.log(`${tree.size} files are tidy`);
