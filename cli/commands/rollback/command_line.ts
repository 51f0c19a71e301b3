/**
 * Writes the command lines that resume or undo a change of many keys.
 *
 * @module
 */

/** The arguments of a rollback. */
export interface RollbackLine {
  readonly prefix: string;
  readonly to: number;
  readonly until: number;
  /** The backup file, if the keys come from one. */
  readonly from?: string | undefined;
  readonly includeLeased?: boolean;
}

/** Returns the command, quoted for a POSIX shell. */
export function rollbackLine({ prefix, to, until, from, includeLeased }: RollbackLine): string {
  const flags = [
    ...from === undefined ? [] : [`--from ${quoted(from)}`],
    `--to ${to} --until ${until}`,
    ...includeLeased === true ? ["--include-leased"] : [],
  ].join(" ");
  if (prefix.startsWith("-")) return `raftkv rollback ${flags} -- ${quoted(prefix)}`;
  return `raftkv rollback ${prefix === "" ? "--all" : quoted(prefix)} ${flags}`;
}

function quoted(word: string): string {
  return /^[\w./:@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
