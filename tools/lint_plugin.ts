// The rules of CONTRIBUTING.md that a machine can check and Deno's own linter does not. They are
// few on purpose: each prevents a mistake that would cost more than the rule.

import { errorMessage } from "./lint/error_message.ts";
import { filePath } from "./lint/file_path.ts";
import { functionLength } from "./lint/function_length.ts";
import { layering } from "./lint/layering.ts";
import { listedExports } from "./lint/listed_exports.ts";
import { literalSpread } from "./lint/literal_spread.ts";
import { noAmbient } from "./lint/no_ambient.ts";
import { moduleComment } from "./lint/module_comment.ts";
import { oneScheduler } from "./lint/one_scheduler.ts";
import { positionalArguments } from "./lint/positional_arguments.ts";

const plugin: Deno.lint.Plugin = {
  name: "raftkv",
  rules: {
    "error-message": errorMessage,
    "file-path": filePath,
    "function-length": functionLength,
    layering,
    "listed-exports": listedExports,
    "literal-spread": literalSpread,
    "no-ambient": noAmbient,
    "module-comment": moduleComment,
    "one-scheduler": oneScheduler,
    "positional-arguments": positionalArguments,
  },
};

export default plugin;
