// Recognizes the URLs of buckets on a command line. To the file system, `s3://a/b` is the path `s3:/a/b`.

import { flagsOf, type Invocation, type LeafCommand } from "../command.ts";
import { UsageError } from "../failures.ts";

/** Whether an argument names a bucket, or a backup in one. */
export function isBucketUrl(argument: string): boolean {
  return /^s3:\/\//i.test(argument);
}

/**
 * Checks the arguments and flags whose placeholders in the help are those of local paths.
 *
 * @throws {UsageError} if one is the URL of a bucket
 */
export async function refuseBucketsAsPaths(
  command: LeafCommand,
  { positionals, flags }:
    & { readonly positionals: readonly string[] }
    & Pick<Invocation<string, string>, "flags">,
): Promise<void> {
  const words = command.usage?.split(" ") ?? [];
  const given = [
    ...positionals.map((text, at) => ({ label: words[at], value: words[at], texts: [text] })),
    ...(await flagsOf(command)).map(({ name, value }) => (
      { label: `--${name}`, value, texts: flags.all(name) }
    )),
  ];
  const wrong = given.find(({ value = "", texts }) =>
    /FILE|DIR|FOLDER|PATH/.test(value) && !value.includes("TARGET") && texts.some(isBucketUrl)
  );
  if (wrong === undefined) return;
  throw new UsageError(
    `Cannot use a bucket as ${wrong.label}: Name a path on this machine; only nodes write to a ` +
      "bucket, with --backup-url",
  );
}
