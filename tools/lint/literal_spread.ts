// The compiler does not check the names in an object literal that is spread into another. A misspelled
// optional field would be dropped.

/** Reports the spread of an object literal. */
export const literalSpread: Deno.lint.Rule = {
  create: (context) => ({
    SpreadElement(node) {
      if (node.argument.type !== "ObjectExpression") return;
      context.report({ node, message: "Write the fields out instead of spreading a literal" });
    },
  }),
};
