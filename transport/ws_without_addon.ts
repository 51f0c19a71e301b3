// Sets the variable that keeps `ws` from searching for its addon. Only `ws_package.ts` imports this.

const VARIABLE = "WS_NO_BUFFER_UTIL";

const previous = Deno.env.get(VARIABLE);
// With `--ignore-env`, Deno reads every variable as unset, and refuses to set one.
const isChanged = !previous &&
  Deno.permissions.querySync({ name: "env", variable: VARIABLE }).state === "granted";
if (isChanged) Deno.env.set(VARIABLE, "1");

/** Undoes the change, so that the program and its children keep their environment. */
export function restoreEnvironment(): void {
  if (!isChanged) return;
  if (previous === undefined) Deno.env.delete(VARIABLE);
  else Deno.env.set(VARIABLE, previous);
}
