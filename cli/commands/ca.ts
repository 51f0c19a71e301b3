// `raftkv ca`: prints the CA that nodes derive from the cluster secret.

import { type Command, defineCommand } from "../command.ts";
import { caOfClusterSecret } from "../connect/credentials.ts";
import { EXIT } from "../exit_code.ts";

/** Prints the certificate that clients need. */
export const caCommand: Command = defineCommand({
  name: "ca",
  summary: "Print the CA certificate that clients need, from the cluster secret",
  flags: [
    {
      name: "secret-file",
      value: "FILE",
      summary: "file with the cluster secret (default: RAFTKV_SECRET_FILE or RAFTKV_SECRET)",
    },
  ],
  details: [
    "A node without --tls-cert derives its CA from the secret. The output is public, and the " +
    "command needs no running node. A file with several secrets gives the CA of each.",
  ],
  examples: [
    { line: "raftkv ca --secret-file secret > ca.crt", meaning: "Make the file for --cacert" },
  ],
  job: "print",
  run: async (invocation) => {
    const ca = caOfClusterSecret(invocation);
    await invocation.output.result({ json: { ca }, text: ca.trimEnd() });
    return EXIT.ok;
  },
});
