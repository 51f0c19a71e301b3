// The rules of CONTRIBUTING.md that a machine can check and Deno's own linter does not. They are
// few on purpose: each prevents a mistake that would cost more than the rule.

import { errorMessage } from "./error_message.ts";
import { filePath } from "./file_path.ts";
import { functionLength } from "./function_length.ts";
import { layering } from "./layering.ts";
import { listedExports } from "./listed_exports.ts";
import { literalSpread } from "./literal_spread.ts";
import { noAmbient } from "./no_ambient.ts";
import { moduleComment } from "./module_comment.ts";
import { oneScheduler } from "./one_scheduler.ts";
import { positionalArguments } from "./positional_arguments.ts";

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
