/**
 * The server yields only through its scheduler. `setImmediate` lets no socket in, and a timer of its own
 * escapes the shared budget.
 *
 * @module
 */
import { sourceFileOf } from "./source_file.ts";

const YIELDS: ReadonlySet<string> = new Set(["setImmediate", "nextTick", "MessageChannel"]);
const TIMERS: ReadonlySet<string> = new Set(["setTimeout", "delay"]);

/** Reports other ways to yield in `server/`. */
export const oneScheduler: Deno.lint.Rule = {
  create(context) {
    const { path, member } = sourceFileOf(context.filename);
    if (member !== "server" || path === "server/scheduler.ts") return {};
    const report = (node: Deno.lint.Node, name: string) =>
      context.report({ node, message: `Long work pauses through server/scheduler.ts: ${name}` });
    return {
      Identifier(node) {
        if (YIELDS.has(node.name)) report(node, node.name);
      },
      CallExpression(node) {
        const name = context.sourceCode.getText(node.callee);
        if (!TIMERS.has(name)) return;
        const delay = node.arguments[name === "delay" ? 0 : 1];
        if (delay === undefined || (delay.type === "Literal" && Number(delay.value) <= 1)) {
          report(node, name);
        }
      },
    };
  },
};
