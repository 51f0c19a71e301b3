// `export *` would pass on every new function of a file, and hide which names are in use. So a
// module lists them.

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
