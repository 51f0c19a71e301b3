// Shell-specific syntax for the example commands that `raftkv cluster` prints.

/** How one shell spells the example commands: calling curl, quoting JSON, and setting a variable. */
interface ShellSyntax {
  /**
   * A suffix for headings, such as ` (cmd)`; empty if the operating system has only one usual
   * shell.
   */
  readonly label: string;
  readonly curl: string;
  readonly quote: (json: string) => string;
  readonly assign: (name: string, value: string) => string;
}

/** Returns the usual shells of a system. */
export function shellsOf(os: typeof Deno.build.os): readonly ShellSyntax[] {
  return os === "windows" ? [CMD, POWERSHELL] : [POSIX];
}

const POSIX: ShellSyntax = {
  label: "",
  curl: "curl",
  quote: (json) => `'${json}'`,
  assign: (name, value) => `export ${name}=${value}`,
};

const CMD: ShellSyntax = {
  label: " (cmd)",
  curl: "curl",
  quote: JSON.stringify,
  assign: (name, value) => `set ${name}=${value}`,
};

const POWERSHELL: ShellSyntax = {
  label: " (PowerShell)",
  // In version 5, `curl` is another command. After `--%`, every version leaves the quotes alone.
  curl: "curl.exe --%",
  quote: JSON.stringify,
  assign: (name, value) => `$env:${name}="${value}"`,
};
