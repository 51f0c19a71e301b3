// `raftkv certs`: creates the files for TLS and authentication.

import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../exit_code.ts";
import { parseDays } from "../parse/units.ts";
import { UsageError } from "../failures.ts";

/** Writes certificates, a secret and a root token. */
export const certsCommand: Command = defineCommand({
  name: "certs",
  summary: "Create your own CA, and certificate files for nodes and clients",
  usage: "DIR [NAME=HOSTS…]",
  arity: [1, Infinity],
  flags: [
    { name: "client", value: "NAME", summary: "also create a client certificate" },
    { name: "days", value: "N", summary: "days for which certificates are valid (default 825)" },
    { name: "renew", summary: "replace the keys and certificates of these nodes and clients" },
  ],
  details: [
    "Nodes need these files only if they are not to derive certificates from their secret.",
    "DIR gets a CA (ca.crt, ca.key), the secret of the cluster (secret), a root " +
    "token (root.token), and NAME.crt and NAME.key for each node and client. HOSTS are the names " +
    "and addresses of a node, separated by commas; localhost is always among them. Without a name, " +
    "the nodes are n1, n2 and n3 on this machine.",
    "Files that exist are kept, so that the command can add a node later. No node needs ca.key, " +
    "so do not copy it to the nodes. --renew keeps the CA; docs/security.md shows how to change " +
    "it.",
  ],
  examples: [
    {
      line: "raftkv certs pki n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3",
      meaning: "Make the files for three hosts",
    },
    { line: "raftkv certs pki --client shop", meaning: "Add a client certificate" },
  ],
  run: async ({ positionals: [directory = "", ...nodes], flags, output }) => {
    if (flags.has("renew") && nodes.length + flags.all("client").length === 0) {
      throw new UsageError(
        "--renew needs the nodes with their hosts, as in n1=10.0.0.1, or --client",
      );
    }
    const { parseSubjects, writeMissingOrRenewedCredentials } = await import(
      "./certs/directory.ts"
    );
    const days = parseDays(flags.get("days") ?? "825", "--days");
    const subjects = parseSubjects({ nodes, clients: flags.all("client"), days });
    const json = writeMissingOrRenewedCredentials(directory, {
      subjects,
      renews: flags.has("renew"),
    });
    const lines = Object.entries(json).filter(([, names]) => names.length > 0)
      .map(([what, names]) => `${what} in ${directory}: ${names.join(" ")}`);
    await output.result({ json, text: lines.join("\n") });
    return EXIT.ok;
  },
});
