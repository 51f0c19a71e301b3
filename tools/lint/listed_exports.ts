// Each exported name is a promise. `export *` would make one for every new function of a file, so
// a module lists the names that it passes on.

import { isProduction, sourceFileOf } from "./source_file.ts";

/** Reports `export *`. */
export const listedExports: Deno.lint.Rule = {
  create(context) {
    if (!isProduction(sourceFileOf(context.filename))) return {};

    return {
      ExportAllDeclaration(node) {
        context.report({ node, message: "List the exported names instead of `export *`" });
      },
    };
  },
};
