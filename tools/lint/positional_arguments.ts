// Two positional arguments, then an options object. In a call with three values in a row, two of
// the same type get swapped unnoticed.

import { isProduction, sourceFileOf } from "./source_file.ts";

const POSITIONAL_MAX = 2;

/** Types whose values do not show their meaning. */
const ANONYMOUS: ReadonlySet<string> = new Set([
  "TSStringKeyword",
  "TSNumberKeyword",
  "TSBooleanKeyword",
  "TSBigIntKeyword",
]);

/** Reports exported functions with too many positional arguments. */
export const positionalArguments: Deno.lint.Rule = {
  create(context) {
    if (!isProduction(sourceFileOf(context.filename))) return {};

    return {
      "ExportNamedDeclaration > FunctionDeclaration"(node: Deno.lint.FunctionDeclaration) {
        const [last, ...beyond] = node.params.slice(POSITIONAL_MAX);
        if (last === undefined || (beyond.length === 0 && !isAnonymous(last))) return;
        context.report({
          node: node.id ?? node,
          message: "At most two positional arguments, then an options object",
        });
      },
    };
  },
};

function isAnonymous(parameter: Deno.lint.Parameter): boolean {
  switch (parameter.type) {
    case "Identifier":
      return ANONYMOUS.has(parameter.typeAnnotation?.typeAnnotation.type ?? "");
    case "AssignmentPattern":
      return parameter.right.type === "Literal";
    default:
      return false;
  }
}
