// The methods of the client, each with the first sentence of its doc comment.

/** The declarations by the name that the manual gives their object. */
const OBJECTS: Readonly<Record<string, readonly (readonly [file: string, type: string])[]>> = {
  "kv": [
    ["kv.ts", "Kv"],
    ["client.ts", "ConnectedClient"],
    ["client.ts", "Client"],
    ["cluster.ts", "ClusterMethods"],
  ],
  "kv.auth": [["auth.ts", "Auth"]],
  "txn": [["txn/txn.ts", "Txn"]],
  "collection": [["collection/collection.ts", "Collection"]],
  "lease": [["lease/lease.ts", "Lease"]],
  "lock": [["lease/claim.ts", "Claim"]],
  "mirror": [["watch/mirror.ts", "Mirror"]],
  "registration": [["lease/registration.ts", "Registration"]],
};

/** Returns a list for each object, with a line for each method. */
export function clientMethodLists(): string[][] {
  return Object.entries(OBJECTS).map(([object, declarations]) =>
    declarations.flatMap(([file, type]) => methodsOf(file, type))
      .map(([name, summary]) => `- \`${object}.${name}\`: ${summary}`)
  );
}

function methodsOf(file: string, type: string): (readonly [string, string])[] {
  const source = Deno.readTextFileSync(new URL(`../../client/${file}`, import.meta.url));
  const declaration = source.split(/^export (?:interface|class) /m)
    .find((text) => /^\w+/.exec(text)?.[0] === type);
  if (declaration === undefined) throw new Error(`Cannot find ${type} in client/${file}`);
  return declaration.split("\n}\n")[0]!.split("\n  /**").slice(1).flatMap((member) => {
    const [comment = "", code = ""] = member.split("*/\n");
    const [, name] = /^ {2}(?:async )?\*?(\w+)[<(]/.exec(code) ?? [];
    return name === undefined || name === "constructor" ? [] : [[name, summaryOf(comment)]];
  });
}

function summaryOf(comment: string): string {
  const [paragraph = ""] = comment.split("\n   *\n");
  const text = paragraph.split("\n").map((line) => line.trim().replace(/^\* /, "")).join(" ")
    .trim();
  return text.replaceAll(/\{@linkcode ([\w.]+)\}/g, "`$1`").split(/(?<=\.) /)[0]!;
}
