// A file opens by saying what it is: a reader who lands in it from a search needs one sentence
// before the first import.

import { isProduction, sourceFileOf } from "./source_file.ts";

/** Reports files that begin with code. */
export const moduleComment: Deno.lint.Rule = {
  create(context) {
    if (!isProduction(sourceFileOf(context.filename))) return {};

    return {
      Program(node) {
        if (/^(?:#!.*\n)?\s*\/[/*]/.test(context.sourceCode.text)) return;
        context.report({
          range: [node.range[0], node.range[0]],
          message: "A file opens by saying what it is",
        });
      },
    };
  },
};
