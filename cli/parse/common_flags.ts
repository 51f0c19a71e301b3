// The flags that may stand anywhere in a command line.

import type { Flag } from "../flag.ts";

const LITERAL_TYPED_COMMON_FLAGS = [
  {
    name: "endpoints",
    value: "URLS",
    summary: "URLs of nodes, separated by commas (default: RAFTKV_ENDPOINTS, then localhost, " +
      "ports 8001 to 8003)",
  },
  { name: "node", value: "URL", summary: "URL of a single node" },
  { name: "timeout", value: "TIME", summary: "time limit, such as 500ms or 2m (default 5s)" },
  {
    name: "token-file",
    value: "FILE",
    summary: "file with the token (default: RAFTKV_TOKEN, RAFTKV_TOKEN_FILE)",
  },
  { name: "cacert", value: "FILE", summary: "CA certificate for https (default: RAFTKV_CACERT)" },
  {
    name: "client-cert",
    value: "FILE",
    summary: "client certificate (default: RAFTKV_CLIENT_CERT)",
  },
  {
    name: "client-key",
    value: "FILE",
    summary: "private key of the client certificate (default: RAFTKV_CLIENT_KEY)",
  },
  { name: "json", summary: "print JSON, even for errors" },
  { name: "help", summary: "show this help" },
] as const satisfies readonly Flag[];

/** The flags that every command understands. */
export const COMMON_FLAGS: readonly Flag[] = LITERAL_TYPED_COMMON_FLAGS;

/** The type of one global flag, with its name as a literal type. */
export type CommonFlag = (typeof LITERAL_TYPED_COMMON_FLAGS)[number];
