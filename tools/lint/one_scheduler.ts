// The server yields only through its scheduler: a timer without a delay escapes the shared budget.

import { sourceFileOf } from "./source_file.ts";

/** Reports timers that only yield in `server/`. */
export const oneScheduler: Deno.lint.Rule = {
  create(context) {
    if (sourceFileOf(context.filename).member !== "server") return {};
    return {
      CallExpression(node) {
        const name = context.sourceCode.getText(node.callee).split(".").at(-1);
        if (name !== "setTimer" && name !== "sleep") return;
        const delay = node.arguments[name === "sleep" ? 1 : 0];
        if (delay?.type !== "Literal" || Number(delay.value) > 1) return;
        context.report({ node, message: `Long work pauses through the host's scheduler: ${name}` });
      },
    };
  },
};
