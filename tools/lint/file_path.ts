// A file's URL is not its path: a space, a `%` or a `#` in the folder of the checkout is written
// otherwise there, and nothing is found under its `pathname`.

/** Reports the `pathname` of what can only be the URL of a file. */
export const filePath: Deno.lint.Rule = {
  create(context) {
    return {
      MemberExpression({ object, property }) {
        if (property.type !== "Identifier" || property.name !== "pathname") return;
        const text = context.sourceCode.getText(object);
        // Relative to this module or to a constant: ROOT, CHECKOUT.
        if (!/^(?:new URL\([^]*, )?(?:import\.meta\.url|[A-Z][A-Z_]+)\)?$/.test(text)) return;
        context.report({
          node: property,
          message: "A path comes from fileURLToPath, or the URL serves as it is",
        });
      },
    };
  },
};
