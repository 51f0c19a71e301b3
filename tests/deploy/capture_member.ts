// An app that runs a member with the settings of its environment, until SIGTERM.

import { startMember } from "@raftkv/embed/member";

const stopped = new Promise<void>((resolve) => Deno.addSignalListener("SIGTERM", resolve));
const member = await startMember({ env: Deno.env });
await Promise.race([stopped, member.finished]);
await member.close();
Deno.exit(0);
