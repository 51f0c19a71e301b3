// The help of a benchmark that takes few arguments.

/** With `--help`, prints the comment at the top of a program, and exits. */
export function exitIfHelpIsWanted({ url }: ImportMeta): void {
  if (!Deno.args.includes("--help")) return;
  const [comment = ""] = Deno.readTextFileSync(new URL(url)).split("\n\n", 1);
  console.log(comment.replaceAll(/^\/\/ ?/gm, ""));
  Deno.exit(0);
}
